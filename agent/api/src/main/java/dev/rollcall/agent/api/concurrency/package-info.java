/** The Lock and Election services of etcd, built on calls of the other services. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.api.concurrency;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
