/** Interfaces of etcd calls, independent of whether the local member or an upstream executes them. */
@NullMarked
package dev.rollcall.agent.transport.call;

import org.jspecify.annotations.NullMarked;
