package dev.rollcall.agent.testing.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Records assumptions that fail in a {@code BeforeAll} method, a test factory or a source of arguments, which Surefire does not
 * report. Each becomes a file in {@code target/aborted} with the class and the reason, for the list of skipped tests.
 */
public final class AbortedContainers implements TestExecutionListener {
    @Override
    public void executionFinished(TestIdentifier container, TestExecutionResult result) {
        Path file = Path.of(System.getProperty("basedir", ""), "target", "aborted")
                .resolve(Integer.toHexString(container.getUniqueId().hashCode()) + ".txt");
        try {
            if (container.isContainer() && result.getStatus() == TestExecutionResult.Status.ABORTED) {
                String type = container.getUniqueIdObject().getSegments().get(1).getValue();
                String reason = result.getThrowable().map(Throwable::getMessage).orElse("");
                Files.createDirectories(file.getParent());
                Files.write(file, List.of(type, reason));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
