/** The Auth service, which reports that authentication is disabled. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.etcd.auth;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
