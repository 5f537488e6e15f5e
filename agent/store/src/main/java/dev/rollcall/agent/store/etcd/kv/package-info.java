/** The KV service: reads, writes, transactions and compactions. */
@NullMarked
package dev.rollcall.agent.store.etcd.kv;

import org.jspecify.annotations.NullMarked;
