/** The Lock and Election services of etcd, built on calls of the other services. */
@NullMarked
package dev.rollcall.agent.storeclient.concurrency;

import org.jspecify.annotations.NullMarked;
