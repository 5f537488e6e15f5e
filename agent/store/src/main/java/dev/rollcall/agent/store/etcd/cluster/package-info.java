/** The Cluster service: lists and changes the members. */
@NullMarked
package dev.rollcall.agent.member.etcd.cluster;

import org.jspecify.annotations.NullMarked;
