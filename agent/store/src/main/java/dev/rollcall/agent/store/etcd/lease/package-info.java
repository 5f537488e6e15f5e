/** The Lease service: grants, renewals, revocations and TTL requests. */
@NullMarked
package dev.rollcall.agent.store.etcd.lease;

import org.jspecify.annotations.NullMarked;
