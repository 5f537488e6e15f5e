/** Loads for servers of the etcd v3 API and of DNS: what is sent, at what rate, and the latencies of the responses. */
@NullMarked
package dev.rollcall.agent.testing.bench.load;

import org.jspecify.annotations.NullMarked;
