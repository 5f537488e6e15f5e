/** The second stage of a table: what this agent knows beyond the records, from suspects, probes and its checks. */
@NullMarked
package dev.rollcall.registry.core.liveness;

import org.jspecify.annotations.NullMarked;
