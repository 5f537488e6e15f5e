/** Reads the text that users provide, and makes it safe to print. */
@NullMarked
package dev.rollcall.common.text;

import org.jspecify.annotations.NullMarked;
