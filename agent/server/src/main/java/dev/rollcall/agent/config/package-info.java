/** The immutable configuration of an agent, and the limits that follow from its open files. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.config;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
