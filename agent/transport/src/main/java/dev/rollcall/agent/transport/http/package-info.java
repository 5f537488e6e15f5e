/** What all HTTP APIs share, and the routes for operators. */
@NullMarked
package dev.rollcall.agent.transport.http;

import org.jspecify.annotations.NullMarked;
