package dev.rollcall.build;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SkippedTestsTest {
    private static final String REPORT = """
            <testsuite name="dev.rollcall.%s">
              <properties><property name="test.seed" value="%d"/></properties>
              <testcase name="passes"/>
              <testcase name="assumes"><skipped type="org.opentest4j.TestAbortedException"><![CDATA[\
            org.opentest4j.TestAbortedException: Assumption failed: dig is not installed: apt-get install bind9-dnsutils
                at dev.rollcall.Test]]></skipped></testcase>
              <testcase name="disabled"><skipped message="Disabled on operating system: Mac OS X"/></testcase>
            </testsuite>
            """;

    @Test
    void listsSkipsOfThisBuildByReason(@TempDir Path root) throws Exception {
        write(root.resolve("raft/target/surefire-reports/TEST-a.xml"), REPORT.formatted("ATest", 7));
        write(root.resolve("agent/server/target/failsafe-reports/TEST-b.xml"), REPORT.formatted("BIT", 7));
        write(root.resolve("agent/server/target/failsafe-reports/TEST-c.xml"), REPORT.formatted("OldIT", 6));
        write(root.resolve("agent/server/target/aborted/1.txt"), "7\ndev.rollcall.DIT\nAssumption failed: no cc\n");
        write(root.resolve("agent/server/target/aborted/2.txt"), "6\ndev.rollcall.OldIT\nAssumption failed: no cc\n");

        assertEquals(
                List.of(
                        "Skipped tests: 5",
                        "  skipped: ATest (1), BIT (1): Disabled on operating system: Mac OS X",
                        "  skipped: ATest (1), BIT (1): dig is not installed: apt-get install bind9-dnsutils",
                        "  skipped: DIT (1): no cc"),
                SkippedTests.summary(root, "7"));
    }

    private static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }
}
