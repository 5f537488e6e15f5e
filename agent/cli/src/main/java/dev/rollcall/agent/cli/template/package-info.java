/** The parts of {@code rollcall template}: lists that follow an agent, the template language, and the output file. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.cli.template;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
