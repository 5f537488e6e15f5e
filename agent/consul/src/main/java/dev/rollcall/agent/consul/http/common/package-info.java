/** Conventions of Consul's HTTP API that all of its endpoints share: response headers, errors and blocking queries. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.consul.http.common;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
