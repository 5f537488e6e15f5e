/** The Watch service. Start with {@link dev.rollcall.agent.etcd.watch.WatchHub}. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.etcd.watch;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
