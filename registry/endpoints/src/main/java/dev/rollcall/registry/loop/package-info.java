/** Event loop confinement of mutable state. */
@NullMarked
package dev.rollcall.registry.loop;

import org.jspecify.annotations.NullMarked;
