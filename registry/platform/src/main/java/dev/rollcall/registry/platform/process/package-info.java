/** The process: its version, its signals, and the entry to the commands. */
@NullMarked
package dev.rollcall.registry.platform.process;

import org.jspecify.annotations.NullMarked;
