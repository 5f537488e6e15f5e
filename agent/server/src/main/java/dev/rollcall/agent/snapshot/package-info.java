/** The commands that verify and restore a snapshot file. They need no running agent. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.snapshot;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
