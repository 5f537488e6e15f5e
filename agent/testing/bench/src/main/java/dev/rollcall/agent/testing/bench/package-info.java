/** The commands below {@code rollcall bench}: loads for servers of the etcd v3 API, and comparisons. */
@NullMarked
package dev.rollcall.agent.testing.bench;

import org.jspecify.annotations.NullMarked;
