/** The election of the one agent that records the history and checks external services. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.registry.election;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
