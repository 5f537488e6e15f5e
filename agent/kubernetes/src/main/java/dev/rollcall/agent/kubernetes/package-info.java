/** {@code rollcall kubernetes sync}: registers the endpoints of Services, and fills Services with registered instances. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.kubernetes;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
