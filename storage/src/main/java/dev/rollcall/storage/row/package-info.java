/** Rows of the state file, shared by all packages of this module. */
@NullMarked
package dev.rollcall.storage.row;

import org.jspecify.annotations.NullMarked;
