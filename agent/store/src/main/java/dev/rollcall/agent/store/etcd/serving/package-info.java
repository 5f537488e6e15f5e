/** Limits, workers and response headers shared by the etcd services. */
@NullMarked
package dev.rollcall.agent.store.etcd.serving;

import org.jspecify.annotations.NullMarked;
