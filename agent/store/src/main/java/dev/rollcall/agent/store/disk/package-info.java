/** Snapshots, log truncation and disk space. */
@NullMarked
package dev.rollcall.agent.store.disk;

import org.jspecify.annotations.NullMarked;
