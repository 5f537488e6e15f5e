/** Adapts the process to its JVM and operating system: heap size, text encoding, systemd. */
@NullMarked
package dev.rollcall.agent.server.runtime;

import org.jspecify.annotations.NullMarked;
