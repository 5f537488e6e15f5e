/** Connects an agent with other sites. */
@NullMarked
package dev.rollcall.agent.discovery.sites;

import org.jspecify.annotations.NullMarked;
