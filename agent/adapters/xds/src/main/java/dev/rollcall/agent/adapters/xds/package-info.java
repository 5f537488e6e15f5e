/**
 * xDS for Envoy and gRPC: listeners, clusters and endpoint assignments, as state of the world. {@code XdsStream} is the
 * protocol, and {@code Assignments} the content.
 */
@NullMarked
package dev.rollcall.agent.adapters.xds;

import org.jspecify.annotations.NullMarked;
