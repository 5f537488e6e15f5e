/** The parts of {@code rollcall template}: lists that follow an agent, the template language, the output file. */
@NullMarked
package dev.rollcall.agent.cli.template;

import org.jspecify.annotations.NullMarked;
