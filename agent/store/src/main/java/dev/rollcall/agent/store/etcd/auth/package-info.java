/** The Auth service, which reports that authentication is disabled. */
@NullMarked
package dev.rollcall.agent.store.etcd.auth;

import org.jspecify.annotations.NullMarked;
