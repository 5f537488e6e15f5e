/** What discovery needs of an HTTP request, and the forwarding of queries to a voter. */
@NullMarked
package dev.rollcall.agent.transport.http.request;

import org.jspecify.annotations.NullMarked;
