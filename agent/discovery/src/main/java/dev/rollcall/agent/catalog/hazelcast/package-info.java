/** Embedded Hazelcast without network access. The only package that uses non-public Hazelcast classes. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.catalog.hazelcast;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
