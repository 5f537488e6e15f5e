/** DNS responses built from the endpoint table, and the DNS wire format. */
@NullMarked
package dev.rollcall.agent.adapters.dns.resolve;

import org.jspecify.annotations.NullMarked;
