/** The HTTP client of all commands, and what they read from its responses. */
@NullMarked
package dev.rollcall.agent.cli.http;

import org.jspecify.annotations.NullMarked;
