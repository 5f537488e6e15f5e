/** Blocking queries for keys and sessions, and list responses that are written page by page. */
@NullMarked
package dev.rollcall.agent.http.consul.kv.query;

import org.jspecify.annotations.NullMarked;
