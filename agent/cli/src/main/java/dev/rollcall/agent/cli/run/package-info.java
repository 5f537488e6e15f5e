/** The processes of {@code rollcall run}: the command, its agent, and the order in which they start and stop. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.cli.run;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
