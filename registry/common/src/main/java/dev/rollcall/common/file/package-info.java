/** Creates private files, and replaces files atomically. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.common.file;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
