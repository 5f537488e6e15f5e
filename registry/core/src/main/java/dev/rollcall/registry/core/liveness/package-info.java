/** The second stage of a table: what this agent knows beyond the records. That is suspects, probes and its own checks. */
@NullMarked
package dev.rollcall.registry.table.corrections;

import org.jspecify.annotations.NullMarked;
