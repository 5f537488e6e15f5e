/** Tests of the gRPC example with an agent in its own process. */
@NullMarked
package dev.rollcall.examples.grpc;

import org.jspecify.annotations.NullMarked;
