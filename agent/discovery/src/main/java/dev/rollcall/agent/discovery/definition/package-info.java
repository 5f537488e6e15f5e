/** Reads the definitions of services, from services files and from the bodies of requests. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.discovery.definition;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
