/** The etcd v3 API of a member that holds the store. */
@NullMarked
package dev.rollcall.agent.store.etcd;

import org.jspecify.annotations.NullMarked;
