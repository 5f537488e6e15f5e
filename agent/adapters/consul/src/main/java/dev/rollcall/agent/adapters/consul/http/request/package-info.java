/** What all routes of Consul's API share: parameters, bodies, ports, response headers, errors and blocking queries. */
@NullMarked
package dev.rollcall.agent.adapters.consul.http.request;

import org.jspecify.annotations.NullMarked;
