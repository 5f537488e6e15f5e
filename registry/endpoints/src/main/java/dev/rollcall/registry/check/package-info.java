/** Health checks, which determine the status of an instance. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.check;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
