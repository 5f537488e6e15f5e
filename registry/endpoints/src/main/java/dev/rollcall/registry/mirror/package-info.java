/** Connects mirrors of keys and renewals of leases to the port and the loop of the registry. */
@NullMarked
package dev.rollcall.registry.mirror;

import org.jspecify.annotations.NullMarked;
