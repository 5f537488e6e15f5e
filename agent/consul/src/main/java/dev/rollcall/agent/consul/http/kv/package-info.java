/** Consul's key-value and session API over HTTP, on top of an etcd store. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.consul.http.kv;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
