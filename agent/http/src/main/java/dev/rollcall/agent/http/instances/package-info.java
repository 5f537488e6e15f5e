/** Routes that register and change instances, and set the rules of their services. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.http.instances;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
