/** Follows keys and renews leases of a store with revisions, through any client of it, on an event loop with its timers. */
@NullMarked
package dev.rollcall.common.store;

import org.jspecify.annotations.NullMarked;
