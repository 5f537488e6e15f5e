/** How a process registers itself at its agent: the part that {@code rollcall run} and the library share. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.common.registration;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
