/** An etcd v3 client with failover. Start with {@link dev.rollcall.agent.storeclient.EtcdClient}. */
@NullMarked
package dev.rollcall.agent.storeclient;

import org.jspecify.annotations.NullMarked;
