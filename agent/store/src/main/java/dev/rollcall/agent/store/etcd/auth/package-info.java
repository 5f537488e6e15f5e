/** The Auth service: users, roles, passwords, logins and tokens. */
@NullMarked
package dev.rollcall.agent.store.etcd.auth;

import org.jspecify.annotations.NullMarked;
