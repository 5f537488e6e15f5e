/** Consul's transactions of keys, each carried out as one transaction of the store. Knows nothing of HTTP. */
@NullMarked
package dev.rollcall.agent.adapters.consul.txn;

import org.jspecify.annotations.NullMarked;
