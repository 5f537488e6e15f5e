/** Multi-version key-value store: keys, revisions, watch history and compaction. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.storage.mvcc;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
