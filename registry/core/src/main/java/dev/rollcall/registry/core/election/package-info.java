/** The election of the one agent that records the history and checks external services. */
@NullMarked
package dev.rollcall.registry.core.election;

import org.jspecify.annotations.NullMarked;
