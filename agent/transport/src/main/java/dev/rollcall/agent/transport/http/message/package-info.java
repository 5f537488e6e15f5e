/** The request and the response of a lookup, whichever protocol and server carry them. */
@NullMarked
package dev.rollcall.agent.transport.http.message;

import org.jspecify.annotations.NullMarked;
