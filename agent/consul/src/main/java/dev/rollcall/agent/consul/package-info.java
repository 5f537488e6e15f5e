/** Consul's keys and sessions on top of the store. Knows nothing of HTTP. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.consul;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
