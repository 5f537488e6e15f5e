/** Autopilot: the leader keeps the wanted number of voters. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.autopilot;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
