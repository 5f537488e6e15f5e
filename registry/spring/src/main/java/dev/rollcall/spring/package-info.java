/**
 * The starter for Spring Boot 3.5 and 4, used through its properties and Spring's interfaces. It must not refer to the
 * types whose package differs between the two: those of web servers and of Actuator.
 */
@NullMarked
package dev.rollcall.spring;

import org.jspecify.annotations.NullMarked;
