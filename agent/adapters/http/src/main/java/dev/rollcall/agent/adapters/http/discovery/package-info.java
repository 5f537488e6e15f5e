/** Discovery API over HTTP: lookups, event streams, draining, agents, sites and forecasts. */
@NullMarked
package dev.rollcall.agent.adapters.http.discovery;

import org.jspecify.annotations.NullMarked;
