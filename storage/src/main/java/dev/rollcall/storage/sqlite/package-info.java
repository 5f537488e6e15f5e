/** The member's files: Raft log, state file and snapshots. The only package that uses SQL. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.storage.sqlite;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
