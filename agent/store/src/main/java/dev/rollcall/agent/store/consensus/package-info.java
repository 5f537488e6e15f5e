/** The raft thread, proposals and linearizable reads. */
@NullMarked
package dev.rollcall.agent.member.consensus;

import org.jspecify.annotations.NullMarked;
