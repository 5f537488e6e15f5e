/** Host name resolution and TCP settings. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.base.net;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
