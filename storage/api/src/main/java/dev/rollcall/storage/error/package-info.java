/** Deprecated names of the errors in {@link dev.rollcall.storage.api}. */
@NullMarked
package dev.rollcall.storage.error;

import org.jspecify.annotations.NullMarked;
