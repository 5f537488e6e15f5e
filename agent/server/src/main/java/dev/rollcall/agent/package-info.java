/** The agent process: creates and connects all components. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
