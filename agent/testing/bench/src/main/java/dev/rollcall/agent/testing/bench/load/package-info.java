/** Loads for servers of the etcd v3 API, HTTP and DNS: what is sent, at what rate, and the latencies. */
@NullMarked
package dev.rollcall.agent.testing.bench.load;

import org.jspecify.annotations.NullMarked;
