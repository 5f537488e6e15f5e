/** Discovery API over HTTP: lookups, event streams, draining, and DNS lookups with JSON responses. */
@NullMarked
package dev.rollcall.agent.adapters.http.discovery;

import org.jspecify.annotations.NullMarked;
