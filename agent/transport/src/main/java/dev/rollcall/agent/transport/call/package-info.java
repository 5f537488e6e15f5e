/** The form of an etcd call and its caller, whether the local member or an upstream executes it. */
@NullMarked
package dev.rollcall.agent.transport.call;

import org.jspecify.annotations.NullMarked;
