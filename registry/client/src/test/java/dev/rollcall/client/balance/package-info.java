/** Scenarios of load balancing, with a clock controlled by the test. */
@NullMarked
package dev.rollcall.client.balance;

import org.jspecify.annotations.NullMarked;
