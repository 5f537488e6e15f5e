/** The checks of {@code rollcall doctor}: what agents and members report, and what is wrong with it. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.cli.doctor;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
