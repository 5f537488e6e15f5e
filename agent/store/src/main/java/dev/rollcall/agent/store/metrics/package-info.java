/** The metrics of a member that have etcd's names. */
@NullMarked
package dev.rollcall.agent.store.metrics;

import org.jspecify.annotations.NullMarked;
