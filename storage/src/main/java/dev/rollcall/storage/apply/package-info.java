/** The replicated state machine: applies committed commands and seals changes for the state file. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.storage.apply;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
