/** Rows of the state file, shared by all packages of this module. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.storage.row;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
