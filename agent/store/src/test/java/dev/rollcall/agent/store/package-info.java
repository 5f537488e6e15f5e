/** Unit tests of a member's components. */
@NullMarked
package dev.rollcall.agent.member;

import org.jspecify.annotations.NullMarked;
