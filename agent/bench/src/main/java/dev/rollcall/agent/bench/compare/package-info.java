/** The benchmarks that start their servers. A comparison measures both products in turn and reports medians. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.bench.compare;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
