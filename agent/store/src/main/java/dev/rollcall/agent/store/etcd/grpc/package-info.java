/** The etcd services as gRPC methods, executed by a {@link dev.rollcall.agent.call.Backend}. */
@NullMarked
package dev.rollcall.agent.api.rpc;

import org.jspecify.annotations.NullMarked;
