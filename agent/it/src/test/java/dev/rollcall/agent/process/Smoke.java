package dev.rollcall.agent.process;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks the tests that every CI run repeats on the native executable; {@code -Dtest.smoke} selects them. Together they call each
 * route, gRPC method and command.
 */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag(Smoke.TAG)
public @interface Smoke {
    String TAG = "smoke";
}
