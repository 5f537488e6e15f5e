/** The third stage of a table: pure functions from corrected lists and their rules to the lists that get traffic. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.registry.table.ranks;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
