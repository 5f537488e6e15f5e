/** Follows keys and renews leases of the store, at the pace that its voters set. */
@NullMarked
package dev.rollcall.registry.core.store.mirror;

import org.jspecify.annotations.NullMarked;
