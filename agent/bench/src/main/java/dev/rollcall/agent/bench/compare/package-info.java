/** Comparisons with other servers on the same machine: starts both, measures them in turn and reports medians. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.bench.compare;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
