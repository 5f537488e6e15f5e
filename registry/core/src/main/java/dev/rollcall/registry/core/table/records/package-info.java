/** The first stage of a table: the records as they are stored, and how current they are. It knows no later stage. */
@NullMarked
package dev.rollcall.registry.core.table.records;

import org.jspecify.annotations.NullMarked;
