/** An etcd v3 client with failover. Start with {@link dev.rollcall.agent.client.EtcdClient}. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.agent.client;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
