/** Services and nodes without an agent: their keys, and the checks that one elected agent runs. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.registry.external;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
