/** The commands that verify and restore a snapshot file. They need no running agent. */
@NullMarked
package dev.rollcall.agent.server.snapshot;

import org.jspecify.annotations.NullMarked;
