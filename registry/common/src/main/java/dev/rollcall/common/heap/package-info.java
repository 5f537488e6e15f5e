/** The division of the heap among the parts of an agent. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.common.heap;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
