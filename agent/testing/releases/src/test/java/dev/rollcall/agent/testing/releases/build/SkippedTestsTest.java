package dev.rollcall.agent.testing.releases.build;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SkippedTestsTest {
    private static final String REPORT = """
            <testsuite name="dev.rollcall.%s">
              <testcase name="passes"/>
              <testcase name="assumes"><skipped type="org.opentest4j.TestAbortedException"><![CDATA[\
            org.opentest4j.TestAbortedException: Assumption failed: dig is not installed: apt-get install bind9-dnsutils
                at dev.rollcall.Test]]></skipped></testcase>
              <testcase name="disabled"><skipped message="Disabled on operating system: Mac OS X"/></testcase>
            </testsuite>
            """;

    @Test
    void listsSkipsOfThisBuildByReason(@TempDir Path root) throws Exception {
        write(root.resolve("raft/target/surefire-reports/TEST-a.xml"), REPORT.formatted("ATest"), 7);
        write(root.resolve("agent/server/target/failsafe-reports/TEST-b.xml"), REPORT.formatted("BIT"), 8);
        write(root.resolve("agent/server/target/failsafe-reports/TEST-c.xml"), REPORT.formatted("OldIT"), 6);
        write(root.resolve("agent/server/target/aborted/1.txt"), "dev.rollcall.DIT\nAssumption failed: no cc\n", 7);
        write(root.resolve("agent/server/target/aborted/2.txt"), "dev.rollcall.OldIT\nAssumption failed: no cc\n", 6);

        assertEquals(
                List.of(
                        "tests: skipped: ATest (1), BIT (1): Disabled on operating system: Mac OS X",
                        "tests: skipped: ATest (1), BIT (1): dig is not installed: apt-get install bind9-dnsutils",
                        "tests: skipped: DIT (1): no cc"),
                SkippedTests.summary(root, Instant.ofEpochSecond(7)));
    }

    private static void write(Path file, String text, long modifiedSeconds) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
        Files.setLastModifiedTime(file, FileTime.from(Instant.ofEpochSecond(modifiedSeconds)));
    }
}
