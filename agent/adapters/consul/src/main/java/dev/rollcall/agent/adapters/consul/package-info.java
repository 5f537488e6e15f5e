/** Consul's keys and sessions on top of the store. Knows nothing of HTTP. */
@NullMarked
package dev.rollcall.agent.adapters.consul;

import org.jspecify.annotations.NullMarked;
