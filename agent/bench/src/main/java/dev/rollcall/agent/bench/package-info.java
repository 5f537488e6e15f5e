/** The commands below {@code rollcall bench}: loads for servers of the etcd v3 API, and comparisons with other servers. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.bench;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
