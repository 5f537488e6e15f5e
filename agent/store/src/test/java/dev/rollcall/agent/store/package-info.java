/** Unit tests of a member's components. */
@NullMarked
package dev.rollcall.agent.store;

import org.jspecify.annotations.NullMarked;
