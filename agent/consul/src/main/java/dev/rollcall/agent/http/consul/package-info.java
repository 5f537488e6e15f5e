/** Consul's HTTP API for service discovery: catalog, health checks and the services of this agent. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.http.consul;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
