/** Reads the definitions of services, from services files and from the bodies of requests. */
@NullMarked
package dev.rollcall.agent.discovery.definition;

import org.jspecify.annotations.NullMarked;
