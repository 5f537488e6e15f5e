/** The Cluster service: lists and changes the members. */
@NullMarked
package dev.rollcall.agent.store.etcd.cluster;

import org.jspecify.annotations.NullMarked;
