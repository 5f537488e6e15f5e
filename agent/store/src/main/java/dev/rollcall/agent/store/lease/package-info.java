/** The leader's lease clock and the routing of lease requests to it. */
@NullMarked
package dev.rollcall.agent.store.lease;

import org.jspecify.annotations.NullMarked;
