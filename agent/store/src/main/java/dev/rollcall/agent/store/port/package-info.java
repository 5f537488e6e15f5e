/** Interfaces of a member for the services above it. */
@NullMarked
package dev.rollcall.agent.store.port;

import org.jspecify.annotations.NullMarked;
