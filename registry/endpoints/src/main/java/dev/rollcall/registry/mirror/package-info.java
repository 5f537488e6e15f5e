/** Connects mirrors of keys and renewals of leases to the port and the loop of the registry. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.registry.mirror;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
