/** Interfaces of etcd calls, independent of whether the local member or an upstream executes them. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.agent.call;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
