/** The registry's interface to the store, implemented on any etcd API. */
@NullMarked
package dev.rollcall.agent.discovery.keyvalue;

import org.jspecify.annotations.NullMarked;
