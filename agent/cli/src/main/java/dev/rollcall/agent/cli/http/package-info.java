/** The HTTP client of all commands, and what they read from its responses. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.cli.http;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
