/** The native executable: what the launcher script and the JVM do otherwise, and what the image builder has to know. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.image;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
