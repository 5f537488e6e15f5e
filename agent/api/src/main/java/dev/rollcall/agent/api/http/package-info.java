/** What all HTTP APIs share, and the routes for operators. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.api.http;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
