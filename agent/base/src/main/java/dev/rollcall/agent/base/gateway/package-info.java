/** The settings that the agent serves to gateways, and that commands print for them. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.base.gateway;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
