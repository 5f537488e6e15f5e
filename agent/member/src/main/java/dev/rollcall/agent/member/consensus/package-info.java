/** The raft thread, proposals and linearizable reads. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.consensus;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
