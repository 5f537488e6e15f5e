/** Reads the snapshots of etcd, and converts their content to the rows of a state file. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.storage.etcd;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
