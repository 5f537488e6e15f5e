/** DNS responses built from the endpoint table, and the DNS wire format. */
@NullMarked
package dev.rollcall.registry.dns;

import org.jspecify.annotations.NullMarked;
