/** The settings of load balancing. */
@NullMarked
package dev.rollcall.registry.balance;

import org.jspecify.annotations.NullMarked;
