/** The leader's lease clock and the routing of lease requests to it. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.lease;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
