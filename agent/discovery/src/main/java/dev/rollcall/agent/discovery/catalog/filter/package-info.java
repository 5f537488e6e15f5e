/** The {@code ?filter=} language: parser, conditions and evaluation. No threads, no I/O, no Hazelcast. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.discovery.catalog.filter;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
