/** Tests of the gRPC example with an agent in its own process. */
@NullMarked
package dev.rollcall.agent.process;

import org.jspecify.annotations.NullMarked;
