/** The one way in: decides on each registration and change of an instance, whichever API has received it. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.discovery.registration;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
