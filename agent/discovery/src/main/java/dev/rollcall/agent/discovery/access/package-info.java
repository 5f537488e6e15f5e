/** Who may change and read a service: callers, their permissions, and refusals. */
@NullMarked
package dev.rollcall.agent.discovery.access;

import org.jspecify.annotations.NullMarked;
