package dev.rollcall.agent.testing.it.limits;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.BackgroundClient;
import dev.rollcall.agent.testing.it.SharedVoter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests that a running voter has every metric named in {@code docs/reference/limits.md} and the lists that it links to. */
class LimitsPageIT {
    private static final Pattern LINKED_PAGE = Pattern.compile("\\(([./a-z-]+/LIMITS\\.md)\\)");

    @Test
    void namedMetricsExist() throws Exception {
        Path manual = Path.of("../../../docs/reference/limits.md");
        StringBuilder pages = new StringBuilder(Files.readString(manual));
        for (Matcher link = LINKED_PAGE.matcher(pages.toString()); link.find(); ) {
            pages.append(Files.readString(manual.resolveSibling(link.group(1))));
        }
        Matcher names = Pattern.compile("`((?:rollcall|etcd)_[a-z_]+)`").matcher(pages);
        Set<String> missing = new TreeSet<>();
        while (names.find()) {
            missing.add(names.group(1));
        }
        assertTrue(missing.size() > 20, missing::toString);

        AgentMonitor vitals = new AgentMonitor(SharedVoter.port());

        try (BackgroundClient client = new BackgroundClient(SharedVoter.port())) {
            client.awaitRounds(1); // some metrics exist only after the first call
        }
        vitals.get("/metrics")
                .body()
                .lines()
                .forEach(line -> missing.remove(line.split("[ {]", 2)[0].replaceFirst("_(count|sum|bucket)$", "")));
        assertEquals(Set.of(), missing);
    }
}
