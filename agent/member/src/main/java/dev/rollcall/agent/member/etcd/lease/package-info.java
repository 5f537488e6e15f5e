/** The Lease service: grants, renewals, revocations and TTL requests. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.etcd.lease;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
