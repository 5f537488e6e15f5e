/** The raft thread, proposals and linearizable reads. */
@NullMarked
package dev.rollcall.agent.store.consensus;

import org.jspecify.annotations.NullMarked;
