/** Connects an agent with other sites. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.discovery.sites;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
