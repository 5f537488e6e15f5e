/**
 * Raft consensus as a deterministic state machine: elections, log replication, linearizable reads, membership changes.
 */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.raft.core;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
