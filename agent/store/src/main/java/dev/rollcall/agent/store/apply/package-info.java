/** The apply thread, which is the only writer of the replicated state. */
@NullMarked
package dev.rollcall.agent.store.apply;

import org.jspecify.annotations.NullMarked;
