/** The division of the heap among the parts of an agent. */
@NullMarked
package dev.rollcall.registry.platform.heap;

import org.jspecify.annotations.NullMarked;
