/** Bodies of requests and responses, within memory limits that all requests share. */
@NullMarked
package dev.rollcall.agent.transport.http.body;

import org.jspecify.annotations.NullMarked;
