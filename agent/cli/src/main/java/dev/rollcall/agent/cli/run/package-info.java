/** The processes of {@code rollcall run}: the command, its agent, and the order in which they start and stop. */
@NullMarked
package dev.rollcall.agent.cli.run;

import org.jspecify.annotations.NullMarked;
