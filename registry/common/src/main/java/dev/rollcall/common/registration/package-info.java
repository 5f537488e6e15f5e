/** How a process registers itself at its agent: the part that {@code rollcall run} and the library share. */
@NullMarked
package dev.rollcall.common.registration;

import org.jspecify.annotations.NullMarked;
