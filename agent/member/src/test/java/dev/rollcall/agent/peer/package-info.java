/** Tests of peer connections over real sockets. */
@NullMarked
package dev.rollcall.agent.peer;

import org.jspecify.annotations.NullMarked;
