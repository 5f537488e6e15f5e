/** Eureka's API, so that its clients work without changes. */
@NullMarked
package dev.rollcall.agent.adapters.eureka;

import org.jspecify.annotations.NullMarked;
