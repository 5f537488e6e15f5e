/** Searches by address, tag and node, for names that are no service. */
@NullMarked
package dev.rollcall.agent.discovery.catalog.names;

import org.jspecify.annotations.NullMarked;
