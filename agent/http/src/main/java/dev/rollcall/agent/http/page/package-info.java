/** The web page. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.http.page;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
