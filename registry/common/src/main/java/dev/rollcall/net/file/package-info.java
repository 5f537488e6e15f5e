/** A former name that the examples of 0.3.0 use. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.net.file;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
