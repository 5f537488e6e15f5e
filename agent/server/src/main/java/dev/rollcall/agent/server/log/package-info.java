/** Logging of the agent process, with a bounded queue per output so that logging never blocks other threads. */
@NullMarked
package dev.rollcall.agent.server.log;

import org.jspecify.annotations.NullMarked;
