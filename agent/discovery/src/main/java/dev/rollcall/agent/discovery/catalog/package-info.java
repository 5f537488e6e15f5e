/** Filtered queries over all instances, with a Hazelcast index of the endpoint table. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.discovery.catalog;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
