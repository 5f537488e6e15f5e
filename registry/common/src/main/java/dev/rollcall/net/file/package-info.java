/** A former name that the examples of 0.3.0 use. */
@NullMarked
package dev.rollcall.net.file;

import org.jspecify.annotations.NullMarked;
