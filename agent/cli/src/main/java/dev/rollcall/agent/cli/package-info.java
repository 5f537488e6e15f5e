/** The commands that query or control a running agent. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.cli;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
