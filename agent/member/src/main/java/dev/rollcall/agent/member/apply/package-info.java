/** The apply thread, which is the only writer of the replicated state. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.apply;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
