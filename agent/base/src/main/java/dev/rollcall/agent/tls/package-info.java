/** Certificates, keys and verification for TLS connections. */
@NullMarked
@API(status = API.Status.STABLE)
package dev.rollcall.agent.tls;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
