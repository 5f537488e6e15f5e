/** Logging of the agent process, with a bounded queue per output so that logging never blocks other threads. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.log;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
