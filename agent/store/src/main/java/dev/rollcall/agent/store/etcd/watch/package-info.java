/** The Watch service. Start with {@link dev.rollcall.agent.member.etcd.watch.WatchHub}. */
@NullMarked
package dev.rollcall.agent.member.etcd.watch;

import org.jspecify.annotations.NullMarked;
