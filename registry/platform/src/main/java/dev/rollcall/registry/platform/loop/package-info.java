/** The event loop, and the timers that both the registry and the etcd client use. */
@NullMarked
package dev.rollcall.registry.platform.loop;

import org.jspecify.annotations.NullMarked;
