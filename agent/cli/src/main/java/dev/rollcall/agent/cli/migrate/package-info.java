/** The parts of {@code export etcd} and {@code import consul}, which copy data to or from another store. */
@NullMarked
package dev.rollcall.agent.cli.migrate;

import org.jspecify.annotations.NullMarked;
