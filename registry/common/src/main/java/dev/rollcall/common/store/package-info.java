/** Follows keys and renews leases of a store with revisions, through any client of it, on an event loop with its timers. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.common.store;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
