/** Conventions of Consul's HTTP API that all of its endpoints share: response headers, errors and blocking queries. */
@NullMarked
package dev.rollcall.agent.adapters.consul.http.request;

import org.jspecify.annotations.NullMarked;
