/** Driver that connects the consensus core to its ports: log, transport, state machine and snapshots. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.raft.driver;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
