/** The local services of this agent, and the reconcilers that keep them registered. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.local;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
