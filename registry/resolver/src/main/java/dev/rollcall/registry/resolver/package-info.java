/**
 * Registers services with an agent, and follows the endpoint lists that agents push.
 *
 * <p>Start with {@link dev.rollcall.registry.resolver.RollcallClient}, or for a Vert.x HTTP client with {@link
 * dev.rollcall.registry.resolver.RollcallResolver}.
 */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.resolver;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
