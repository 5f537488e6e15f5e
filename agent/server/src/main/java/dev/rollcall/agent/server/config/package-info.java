/** The immutable configuration of an agent, and the limits that follow from its open files. */
@NullMarked
package dev.rollcall.agent.server.config;

import org.jspecify.annotations.NullMarked;
