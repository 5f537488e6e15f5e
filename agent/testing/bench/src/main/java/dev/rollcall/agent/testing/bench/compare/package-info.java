/** The benchmarks that start their servers. A comparison measures both products in turn and reports medians. */
@NullMarked
package dev.rollcall.agent.testing.bench.compare;

import org.jspecify.annotations.NullMarked;
