/** Consul's HTTP API for service discovery: catalog, health checks and the services of this agent. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.consul.http;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
