/** The {@code ?filter=} language: parser, conditions and evaluation. No threads, no I/O, no Hazelcast. */
@NullMarked
package dev.rollcall.agent.discovery.catalog.filter;

import org.jspecify.annotations.NullMarked;
