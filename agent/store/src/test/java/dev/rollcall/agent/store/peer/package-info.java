/** Tests of peer connections over real sockets. */
@NullMarked
package dev.rollcall.agent.member.peer;

import org.jspecify.annotations.NullMarked;
