/** Start, join, address change and removal of members. */
@NullMarked
package dev.rollcall.agent.store.membership;

import org.jspecify.annotations.NullMarked;
