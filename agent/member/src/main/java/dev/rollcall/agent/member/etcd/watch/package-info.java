/** The Watch service. Start with {@link dev.rollcall.agent.member.etcd.watch.WatchHub}. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.etcd.watch;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
