/** Versioned binary codec for peer messages. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.raft.codec;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
