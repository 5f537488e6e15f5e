/** The Auth service, which reports that authentication is disabled. */
@NullMarked
package dev.rollcall.agent.member.etcd.auth;

import org.jspecify.annotations.NullMarked;
