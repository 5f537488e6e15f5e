/** Queries over all services: lists, searches, nodes, forecasts, and filters with their index. */
@NullMarked
package dev.rollcall.agent.discovery.catalog;

import org.jspecify.annotations.NullMarked;
