/** Tests with real agent processes. */
@NullMarked
package dev.rollcall.agent.testing.it;

import org.jspecify.annotations.NullMarked;
