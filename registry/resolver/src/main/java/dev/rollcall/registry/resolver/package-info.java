/**
 * Vert.x address resolver for gateways, updated by endpoint lists that agents push.
 *
 * <p>Start with {@link dev.rollcall.registry.resolver.RollcallResolver}.
 */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.resolver;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
