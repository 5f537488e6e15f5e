/**
 * Tests the statements of the Raft paper (Ongaro and Ousterhout, USENIX ATC 2014, extended version) and of the thesis
 * (Ongaro, Stanford 2014), grouped by section. A statement that a scenario shows has no test here: the scenario names
 * the section as its source.
 */
@NullMarked
package dev.rollcall.raft.paper;

import org.jspecify.annotations.NullMarked;
