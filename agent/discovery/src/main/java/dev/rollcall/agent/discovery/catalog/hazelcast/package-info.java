/** The index in an embedded Hazelcast without network access. The only package that uses Hazelcast. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.discovery.catalog.hazelcast;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
