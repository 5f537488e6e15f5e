/** etcd's JSON gateway: the gRPC methods of etcd as HTTP requests with JSON, under {@code /v3}. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.api.http.gateway;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
