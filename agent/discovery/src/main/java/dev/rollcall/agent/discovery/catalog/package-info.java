/** Filtered queries over all instances, with a Hazelcast index of the endpoint table. */
@NullMarked
package dev.rollcall.agent.discovery.catalog;

import org.jspecify.annotations.NullMarked;
