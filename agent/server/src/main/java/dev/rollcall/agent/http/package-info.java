/** HTTP/1.1 and HTTP/2 APIs of the agent, except gRPC. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.http;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
