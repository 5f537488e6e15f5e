/** The Watch service. Start with {@link dev.rollcall.agent.store.etcd.watch.WatchHub}. */
@NullMarked
package dev.rollcall.agent.store.etcd.watch;

import org.jspecify.annotations.NullMarked;
