/** Consul's transactions of keys, each carried out as one transaction of the store. Knows nothing of HTTP. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.consul.txn;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
