/** Eureka's API, so that its clients work without changes. */
@NullMarked
package dev.rollcall.agent.eureka;

import org.jspecify.annotations.NullMarked;
