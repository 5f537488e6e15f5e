/** What the client needs to follow a store: its id, reads in pages, and the loop of mirrors and leases. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.base.store;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
