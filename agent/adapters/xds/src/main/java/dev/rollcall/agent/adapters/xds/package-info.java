/**
 * xDS for Envoy and gRPC: listeners, clusters and endpoint assignments, as state of the world. {@link
 * dev.rollcall.agent.xds.XdsStream} is the protocol, {@link dev.rollcall.agent.xds.Assignments} the content.
 */
@NullMarked
package dev.rollcall.agent.xds;

import org.jspecify.annotations.NullMarked;
