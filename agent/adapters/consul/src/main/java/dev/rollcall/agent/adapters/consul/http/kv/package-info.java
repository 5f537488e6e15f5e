/** Consul's key-value and session API over HTTP, on top of an etcd store. */
@NullMarked
package dev.rollcall.agent.adapters.consul.http.kv;

import org.jspecify.annotations.NullMarked;
