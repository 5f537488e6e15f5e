/** The etcd services as gRPC methods, executed by a {@link dev.rollcall.agent.transport.call.Backend}. */
@NullMarked
package dev.rollcall.agent.store.etcd.grpc;

import org.jspecify.annotations.NullMarked;
