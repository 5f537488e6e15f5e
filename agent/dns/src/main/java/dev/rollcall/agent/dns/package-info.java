/** DNS server over UDP, TCP and HTTP, and the forwarder for names of other zones. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.dns;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
