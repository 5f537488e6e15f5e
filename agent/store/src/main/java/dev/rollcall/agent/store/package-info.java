/** A cluster member that holds the store: connects its files, threads and peer connections. */
@NullMarked
package dev.rollcall.agent.store;

import org.jspecify.annotations.NullMarked;
