/** Event loop confinement of mutable state. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.loop;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
