/** Reads the services files and the certificates again while the agent runs. */
@NullMarked
package dev.rollcall.agent.server.reload;

import org.jspecify.annotations.NullMarked;
