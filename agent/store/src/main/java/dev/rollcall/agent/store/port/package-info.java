/** The configuration of a member, and the interfaces through which etcd's services use it. */
@NullMarked
package dev.rollcall.agent.store.port;

import org.jspecify.annotations.NullMarked;
