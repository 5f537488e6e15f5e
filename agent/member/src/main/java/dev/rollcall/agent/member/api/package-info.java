/** Interfaces of a member for the services above it. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.api;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
