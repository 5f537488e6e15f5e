/** Raft as a deterministic state machine: elections, log replication, linearizable reads, membership changes. */
@NullMarked
package dev.rollcall.raft.core;

import org.jspecify.annotations.NullMarked;
