/** What is generated from the model of the commands: the overview, suggestions, completion and man pages. */
@NullMarked
package dev.rollcall.agent.cli.help;

import org.jspecify.annotations.NullMarked;
