/** Certificates, keys and verification for TLS connections. */
@NullMarked
package dev.rollcall.agent.transport.tls;

import org.jspecify.annotations.NullMarked;
