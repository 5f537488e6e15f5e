/** Consul's HTTP API for service discovery: catalog, health checks and the services of this agent. */
@NullMarked
package dev.rollcall.agent.adapters.consul.http;

import org.jspecify.annotations.NullMarked;
