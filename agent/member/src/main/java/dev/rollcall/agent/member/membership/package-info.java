/** Start, join, address change and removal of members. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.membership;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
