/** The registry's key-value port, on any etcd API. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.keyvalue;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
