/** Deprecated names of the errors in {@link dev.rollcall.storage.api}. */
@NullMarked
@API(status = API.Status.DEPRECATED)
package dev.rollcall.storage.error;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
