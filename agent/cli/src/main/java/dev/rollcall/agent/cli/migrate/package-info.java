/** The parts of {@code export etcd} and {@code import consul}, which copy data between a cluster and another store. */
@NullMarked
package dev.rollcall.agent.cli.migrate;

import org.jspecify.annotations.NullMarked;
