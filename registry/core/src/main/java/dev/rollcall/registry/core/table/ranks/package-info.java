/** The third stage of a table: pure functions from corrected lists and rules to the lists that get traffic. */
@NullMarked
package dev.rollcall.registry.core.table.ranks;

import org.jspecify.annotations.NullMarked;
