/** The etcd services as gRPC methods, executed by a {@link dev.rollcall.agent.call.Backend}. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.api.rpc;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
