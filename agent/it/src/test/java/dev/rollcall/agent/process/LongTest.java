package dev.rollcall.agent.process;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test class that takes long, for example because it breaks disks or waits for timeouts. It has the machine to
 * itself, while other process tests run two at a time.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("long")
public @interface LongTest {
    /** Approximate duration on two cores; of the short form if the class runs {@link #always}. */
    int seconds();

    /** Whether every CI run includes the class, in the short form that {@link TestBuild#rounds} selects. The others rotate. */
    boolean always() default false;

    /** Whether the class only tests the tables of benchmarks. It then runs with all long tests, and does not rotate. */
    boolean benchmark() default false;
}
