/** Tests of peer connections over real sockets. */
@NullMarked
package dev.rollcall.agent.store.peer;

import org.jspecify.annotations.NullMarked;
