/** The HTTP/2 and gRPC client of the load generator, the AppCDS training and the tests. It does not depend on the etcd API. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.base.channel;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
