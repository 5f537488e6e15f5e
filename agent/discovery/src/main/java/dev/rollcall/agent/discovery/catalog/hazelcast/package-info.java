/** The index in an embedded Hazelcast without network access. The only package that uses Hazelcast. */
@NullMarked
package dev.rollcall.agent.discovery.catalog.hazelcast;

import org.jspecify.annotations.NullMarked;
