/** The etcd v3 API of a member that holds the store. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.etcd;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
