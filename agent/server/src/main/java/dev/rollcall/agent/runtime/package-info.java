/** Adapts the process to its JVM and operating system: heap size, text encoding, systemd. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.runtime;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
