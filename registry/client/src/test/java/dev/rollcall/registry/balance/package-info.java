/** Scenarios of load balancing, with a clock controlled by the test. */
@NullMarked
package dev.rollcall.registry.balance;

import org.jspecify.annotations.NullMarked;
