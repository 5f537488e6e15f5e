/**
 * A gRPC server on Netty's HTTP/2 codec that shares its port with a Vert.x HTTP server. Each service implements {@link
 * CallHandler}.
 */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.grpc;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
