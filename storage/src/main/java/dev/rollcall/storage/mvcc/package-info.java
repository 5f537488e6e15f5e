/** Multi-version key-value store: keys, revisions, watch history and compaction. */
@NullMarked
package dev.rollcall.storage.mvcc;

import org.jspecify.annotations.NullMarked;
