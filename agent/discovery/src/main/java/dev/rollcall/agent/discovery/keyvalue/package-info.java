/** The registry's key-value port, on any etcd API. */
@NullMarked
package dev.rollcall.agent.discovery.keyvalue;

import org.jspecify.annotations.NullMarked;
