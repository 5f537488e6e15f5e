/** DNS responses built from the endpoint table, and the DNS wire format. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.registry.dns;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
