/** Reads the text that users provide, and makes it safe to print. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.common.text;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
