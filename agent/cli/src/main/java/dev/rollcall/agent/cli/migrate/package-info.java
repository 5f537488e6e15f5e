/** The parts of {@code export etcd} and {@code import consul}, which copy data between a cluster and another store. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.cli.migrate;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
