/** The Cluster service: lists and changes the members. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.etcd.cluster;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
