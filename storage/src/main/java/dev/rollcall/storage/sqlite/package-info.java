/** The member's files: Raft log, state file and snapshots. The only package that uses SQL. */
@NullMarked
package dev.rollcall.storage.sqlite;

import org.jspecify.annotations.NullMarked;
