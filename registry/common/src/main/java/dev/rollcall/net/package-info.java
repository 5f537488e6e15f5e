/** The syntax of {@code host:port} and the delays between connection attempts. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.net;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
