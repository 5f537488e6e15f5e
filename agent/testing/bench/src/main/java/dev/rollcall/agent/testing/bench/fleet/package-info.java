/** Many client agents in one process. */
@NullMarked
package dev.rollcall.agent.testing.bench.fleet;

import org.jspecify.annotations.NullMarked;
