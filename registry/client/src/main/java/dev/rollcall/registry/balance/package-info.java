/** Load balancing without I/O: selects a server by zone, weight and recent failures. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.balance;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
