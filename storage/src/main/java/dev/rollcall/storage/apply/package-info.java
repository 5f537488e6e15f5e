/** The replicated state machine: applies committed commands and seals changes for the state file. */
@NullMarked
package dev.rollcall.storage.apply;

import org.jspecify.annotations.NullMarked;
