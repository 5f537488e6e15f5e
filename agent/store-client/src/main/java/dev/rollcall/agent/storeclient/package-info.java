/** An etcd v3 client with failover. Start with {@link dev.rollcall.agent.client.EtcdClient}. */
@NullMarked
package dev.rollcall.agent.client;

import org.jspecify.annotations.NullMarked;
