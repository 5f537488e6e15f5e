/** The agent process: creates and connects all components. */
@NullMarked
package dev.rollcall.agent.server;

import org.jspecify.annotations.NullMarked;
