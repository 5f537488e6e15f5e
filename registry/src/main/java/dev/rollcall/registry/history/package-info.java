/** History of all instances: who registered, changed status or disappeared, when and why. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.registry.history;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
