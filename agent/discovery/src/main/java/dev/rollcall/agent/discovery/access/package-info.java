/** Who may change and read a service: callers, their permissions, and refusals. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.discovery.access;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
