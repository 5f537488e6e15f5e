/** Limits, workers and response headers shared by the etcd services. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.etcd.common;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
