/** Interfaces that the embedding application implements: the key-value store and host name resolution. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.port;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
