/** Certificates, keys and verification for TLS connections. */
@NullMarked
package dev.rollcall.agent.tls;

import org.jspecify.annotations.NullMarked;
