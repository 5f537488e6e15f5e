/** Load balancing without I/O: selects a server by zone, weight and recent failures. Internal. */
@NullMarked
package dev.rollcall.client.balance;

import org.jspecify.annotations.NullMarked;
