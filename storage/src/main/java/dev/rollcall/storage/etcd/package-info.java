/** Reads the snapshots of etcd, and converts their content to the rows of a state file. */
@NullMarked
package dev.rollcall.storage.etcd;

import org.jspecify.annotations.NullMarked;
