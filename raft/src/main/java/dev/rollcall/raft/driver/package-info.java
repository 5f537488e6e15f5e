/** Driver that connects the consensus core to its ports: log, transport, state machine and snapshots. */
@NullMarked
package dev.rollcall.raft.driver;

import org.jspecify.annotations.NullMarked;
