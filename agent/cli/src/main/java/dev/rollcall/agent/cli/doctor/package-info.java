/** The checks of {@code rollcall doctor}: what agents and members report, and what is wrong with it. */
@NullMarked
package dev.rollcall.agent.cli.doctor;

import org.jspecify.annotations.NullMarked;
