/** Service discovery: registers local services in a key-value store and looks up all services. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
