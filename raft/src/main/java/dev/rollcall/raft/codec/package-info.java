/** Versioned binary codec for peer messages. */
@NullMarked
package dev.rollcall.raft.codec;

import org.jspecify.annotations.NullMarked;
