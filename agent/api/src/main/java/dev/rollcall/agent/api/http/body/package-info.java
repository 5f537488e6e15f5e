/** Request bodies of any content type and size, within a memory limit that all requests share. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.api.http.body;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
