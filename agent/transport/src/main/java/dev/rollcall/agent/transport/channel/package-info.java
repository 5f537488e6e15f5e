/** The HTTP/2 and gRPC client of the load generator, the AppCDS training and the tests. It knows no etcd. */
@NullMarked
package dev.rollcall.agent.transport.channel;

import org.jspecify.annotations.NullMarked;
