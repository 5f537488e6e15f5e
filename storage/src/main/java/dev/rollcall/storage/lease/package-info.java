/** Leases: the replicated table and the leader's timers. */
@NullMarked
package dev.rollcall.storage.lease;

import org.jspecify.annotations.NullMarked;
