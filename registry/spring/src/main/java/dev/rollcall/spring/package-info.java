/**
 * The starter for Spring Boot. Applications use it through its properties and Spring's interfaces.
 *
 * <p>One jar serves Boot 3.5 and 4, so this package must not refer to the types that Boot 4 has moved: those of web
 * servers and of Actuator.
 */
@NullMarked
package dev.rollcall.spring;

import org.jspecify.annotations.NullMarked;
