/** What discovery needs of an HTTP request, without the types of the server. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.api.http.request;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
