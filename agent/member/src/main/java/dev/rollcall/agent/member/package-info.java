/** A cluster member that holds the store: connects its files, threads and peer connections. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
