/** The commands that query or control a running agent. */
@NullMarked
package dev.rollcall.agent.cli;

import org.jspecify.annotations.NullMarked;
