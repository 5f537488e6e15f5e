/** The first stage of a table: the records as they are stored, and how current they are. */
@NullMarked
package dev.rollcall.registry.core.table.records;

import org.jspecify.annotations.NullMarked;
