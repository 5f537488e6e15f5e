/** Messages and errors of the etcd v3 API. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.storage.api;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
