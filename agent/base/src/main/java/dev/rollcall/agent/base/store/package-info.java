/** What the client needs to follow a store: its id, reads in pages, and the loop of mirrors and leases. */
@NullMarked
package dev.rollcall.agent.base.store;

import org.jspecify.annotations.NullMarked;
