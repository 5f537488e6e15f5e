/** The HTTP/2 and gRPC client of the load generator, the AppCDS training and the tests. It does not depend on the etcd API. */
@NullMarked
package dev.rollcall.agent.transport.channel;

import org.jspecify.annotations.NullMarked;
