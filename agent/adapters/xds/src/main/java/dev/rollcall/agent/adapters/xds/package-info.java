/**
 * xDS for Envoy and gRPC: listeners, clusters and endpoint assignments, as state of the world. {@link
 * dev.rollcall.agent.adapters.xds.XdsStream} is the protocol, {@link dev.rollcall.agent.adapters.xds.Assignments} the content.
 */
@NullMarked
package dev.rollcall.agent.adapters.xds;

import org.jspecify.annotations.NullMarked;
