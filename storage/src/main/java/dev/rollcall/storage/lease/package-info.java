/** Leases: the replicated table and the leader's timers. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.storage.lease;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
