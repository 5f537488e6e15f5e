/** The KV service: reads, writes, transactions and compactions. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.etcd.kv;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
