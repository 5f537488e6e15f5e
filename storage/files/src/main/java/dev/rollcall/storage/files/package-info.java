/** Creates private files, and replaces files atomically. */
@NullMarked
package dev.rollcall.common.file;

import org.jspecify.annotations.NullMarked;
