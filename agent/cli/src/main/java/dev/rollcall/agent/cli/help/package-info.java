/** What is generated from the model of the commands: the overview, suggestions, shell completion and man pages. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.cli.help;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
