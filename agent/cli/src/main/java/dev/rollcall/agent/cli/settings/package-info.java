/** The files of {@code rollcall dump}, {@code diff} and {@code apply}, and the changes that they cause. It talks to no agent. */
@NullMarked
package dev.rollcall.agent.cli.settings;

import org.jspecify.annotations.NullMarked;
