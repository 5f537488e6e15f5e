/**
 * The starter for Spring Boot. Applications use it through its properties and Spring's interfaces.
 *
 * <p>One jar serves Boot 3.5 and 4, so this package must not refer to the types that Boot 4 has moved: those of web
 * servers and of Actuator.
 */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.spring;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
