package dev.rollcall.agent.process;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;

/** Fails a {@link LongTest} that belongs to every CI run, if CI would skip it. */
public final class RequiredTests implements TestExecutionExceptionHandler, LifecycleMethodExecutionExceptionHandler {
    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable thrown) throws Throwable {
        LongTest mark = context.getRequiredTestClass().getAnnotation(LongTest.class);
        if (thrown instanceof TestAbortedException && TestBuild.CI && mark != null && mark.always()) {
            throw new AssertionError("CI must run this test. " + thrown.getMessage(), thrown);
        }
        throw thrown;
    }

    @Override
    public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable thrown) throws Throwable {
        handleTestExecutionException(context, thrown);
    }

    @Override
    public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable thrown) throws Throwable {
        handleTestExecutionException(context, thrown);
    }
}
