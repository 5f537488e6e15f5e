/** etcd's JSON gateway: the gRPC methods of etcd as HTTP requests with JSON, under {@code /v3}. */
@NullMarked
package dev.rollcall.agent.store.etcd.json;

import org.jspecify.annotations.NullMarked;
