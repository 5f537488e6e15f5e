/**
 * xDS for Envoy and gRPC: listeners, clusters and endpoint assignments, as state of the world. {@link
 * dev.rollcall.agent.xds.XdsStream} is the protocol, {@link dev.rollcall.agent.xds.Assignments} the content.
 */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.xds;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
