/** Load balancing without I/O: selection by zone, weight and recent failures, retries and backoff. Internal. */
@NullMarked
package dev.rollcall.client.balance;

import org.jspecify.annotations.NullMarked;
