/** What discovery needs of an HTTP request, without the types of the server. */
@NullMarked
package dev.rollcall.agent.transport.http.request;

import org.jspecify.annotations.NullMarked;
