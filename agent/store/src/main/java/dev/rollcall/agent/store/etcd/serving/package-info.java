/** Limits, workers and response headers shared by the etcd services. */
@NullMarked
package dev.rollcall.agent.member.etcd.common;

import org.jspecify.annotations.NullMarked;
