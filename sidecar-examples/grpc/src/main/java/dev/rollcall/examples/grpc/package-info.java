/** A gRPC-Java client that finds services with xDS. */
@NullMarked
package dev.rollcall.examples.grpc;

import org.jspecify.annotations.NullMarked;
