/**
 * A gRPC server on Netty's HTTP/2 codec that shares its port with a Vert.x HTTP server. Each service implements {@link
 * CallHandler}.
 */
@NullMarked
package dev.rollcall.agent.transport.server;

import org.jspecify.annotations.NullMarked;
