/** Instances that belong to no agent: their process sends heartbeats to any of them, which renew a lease of its own. */
@NullMarked
package dev.rollcall.registry.core.register.heartbeat;

import org.jspecify.annotations.NullMarked;
