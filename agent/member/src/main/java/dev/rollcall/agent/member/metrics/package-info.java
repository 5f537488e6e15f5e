/** The metrics of a member that have etcd's names. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.metrics;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
