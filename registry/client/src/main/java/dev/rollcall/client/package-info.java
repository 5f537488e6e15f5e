/** Registers services and follows their endpoints from any JVM, with the JDK alone. Start with {@link dev.rollcall.client.Rollcall}. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.client;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
