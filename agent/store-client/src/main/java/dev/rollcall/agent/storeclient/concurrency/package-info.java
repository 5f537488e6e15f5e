/** The Lock and Election services of etcd, built on calls of the other services. */
@NullMarked
package dev.rollcall.agent.api.concurrency;

import org.jspecify.annotations.NullMarked;
