/** The event loop, a timer that counts only running time, and the race between connection attempts. */
@NullMarked
package dev.rollcall.registry.platform.loop;

import org.jspecify.annotations.NullMarked;
