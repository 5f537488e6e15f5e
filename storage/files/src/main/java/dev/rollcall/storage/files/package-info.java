/** Files that are private to their owner, atomic replacement, and checksums. */
@NullMarked
package dev.rollcall.storage.files;

import org.jspecify.annotations.NullMarked;
