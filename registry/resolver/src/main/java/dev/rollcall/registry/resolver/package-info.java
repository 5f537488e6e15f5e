/**
 * Sends the requests of a Vert.x HTTP client to services by name. Start with {@link
 * dev.rollcall.registry.resolver.RollcallResolver}.
 */
@NullMarked
package dev.rollcall.registry.resolver;

import org.jspecify.annotations.NullMarked;
