package dev.rollcall.agent.testing.it;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

/** Marks a test of something that the {@link NativeExecutable} lacks. A run on the executable lists it as skipped. */
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Tag("jvm")
@ExtendWith(JvmOnly.Condition.class)
public @interface JvmOnly {
    /** What the test needs, as it continues "only the JVM has". */
    String value();

    /** Skips the test with its reason. */
    final class Condition implements ExecutionCondition {
        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            return AnnotationSupport.findAnnotation(context.getElement(), JvmOnly.class)
                    .filter(mark -> NativeExecutable.UNDER_TEST)
                    .map(mark -> ConditionEvaluationResult.disabled("only the JVM has " + mark.value()))
                    .orElseGet(() -> ConditionEvaluationResult.enabled("runs on the JVM"));
        }
    }
}
