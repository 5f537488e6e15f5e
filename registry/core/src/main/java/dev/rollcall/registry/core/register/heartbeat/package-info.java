/** Instances that belong to no agent: each has its own lease, which a heartbeat to any agent renews. */
@NullMarked
package dev.rollcall.registry.core.register.heartbeat;

import org.jspecify.annotations.NullMarked;
