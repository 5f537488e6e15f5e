/** What differs between a JVM and the native executable. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.common.platform;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
