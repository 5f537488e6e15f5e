/** Copies the instances of other sites into the local store. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.registry.sites;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
