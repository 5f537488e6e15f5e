/** Services, instances, health check definitions, and the format of instance records in the store. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.model;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
