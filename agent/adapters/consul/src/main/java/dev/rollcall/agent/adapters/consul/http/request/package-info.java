/** Conventions of Consul's HTTP API that all of its endpoints share: response headers, errors and blocking queries. */
@NullMarked
package dev.rollcall.agent.consul.http.common;

import org.jspecify.annotations.NullMarked;
