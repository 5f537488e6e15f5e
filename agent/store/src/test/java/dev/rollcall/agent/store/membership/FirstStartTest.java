package dev.rollcall.agent.store.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.store.peer.ClusterInfo;
import dev.rollcall.agent.store.peer.ClusterInfoRequest;
import dev.rollcall.agent.store.peer.PeerKind;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FirstStartTest {
    /**
     * The voter c starts with the list a, b, c. A cluster is written as its founders and its members. Capitals have not started,
     * and a question mark means that it has no quorum. A peer that refuses is written as its {@link PeerKind}.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # state  | voters | waited | a        | b        | result
            new      | 0      | 0      | down     | down     | Proceed
            new      | 3      | 0      | abc:ABC? | down     | Proceed
            new      | 3      | 0      | down     | abc:ABC? | Wait
            new      | 3      | 20     | down     | abc:ABC? | Proceed
            new      | 3      | 0      | down     | abc:abC  | Proceed
            new      | 0      | 99     | MEMBER   | abc:ABC? | Wait
            new      | 3      | 99     | FOUNDER  | MEMBER   | Wait
            new      | 0      | 0      | FOUNDER  | down     | Proceed
            new      | 3      | 0      | FOUNDER  | down     | Proceed
            new      | 3      | 0      | down     | FOUNDER  | Wait
            new      | 0      | 59     | UNKNOWN  | abc:ABC? | Wait
            new      | 3      | 60     | UNKNOWN  | abc:ABC? | Proceed
            existing | 3      | 99     | UNKNOWN  | FOUNDER  | Wait
            new      | 0      | 0      | a:a      | down     | error
            new      | 0      | 0      | abc:ABC? | b:b      | error
            new      | 3      | 0      | abc:ABC? | bxy:bxy  | error
            new      | 3      | 0      | a:a      | abc:ABC? | additional
            new      | 3      | 99     | ab:ab?   | down     | Wait
            new      | 3      | 0      | abc:abc? | down     | missing
            new      | 3      | 0      | abc:abx  | down     | missing
            existing | 3      | 99     | down     | down     | Wait
            existing | 3      | 0      | a:a      | down     | additional
            existing | 3      | 0      | a:abC    | a:abc?   | Proceed
            existing | 3      | 0      | a:abc    | down     | missing
            existing | 3      | 0      | a:ab     | down     | missing
            """)
    void decides(String state, int voters, int waitedS, String a, String b, String result) {
        var listed = Map.of("a", List.of(url("a")), "b", List.of(url("b")), "c", List.of(url("c")));
        MemberConfig config = TestConfigs.of(
                "c",
                Path.of("unused"),
                new MemberConfig.Urls(List.of(), List.of(), List.of()),
                new MemberConfig.Bootstrap(List.of(url("c")), listed, state.equals("existing"), "token", false),
                voters);
        Map<HttpUrl, ClusterInfo> clusters = new HashMap<>();
        Map<HttpUrl, IOException> failures = new HashMap<>();
        Map.of(url("a"), a, url("b"), b).forEach((url, text) -> {
            switch (text) {
                case "down" -> failures.put(url, new ConnectException(text));
                case "FOUNDER", "MEMBER", "UNKNOWN" ->
                    failures.put(url, new ClusterInfoRequest.RefusedException(PeerKind.valueOf(text), text, null));
                default -> {
                    String[] parts = text.split("[:?]", -1);
                    long id = parts[0].equals("abc")
                            ? InitialCluster.of(config).identity().clusterId()
                            : 1;
                    clusters.put(
                            url, new ClusterInfo(id, !text.endsWith("?"), rows(parts[0]), rows(parts[1]), Map.of()));
                }
            }
        });
        assertEquals(result, outcome(new FirstStart(config, clusters, failures), Duration.ofSeconds(waitedS)));
    }

    private static String outcome(FirstStart start, Duration waited) {
        try {
            FirstStart.Decision decision = start.decide(waited);
            if (decision instanceof FirstStart.Join join) {
                return join.voteMissing() ? "missing" : "additional";
            }
            return decision.getClass().getSimpleName();
        } catch (StartException e) {
            return "error";
        }
    }

    private static List<MemberRow> rows(String letters) {
        return letters.chars().mapToObj(FirstStartTest::row).toList();
    }

    private static MemberRow row(int letter) {
        String name = Character.toString(Character.toLowerCase(letter));
        List<String> urls = List.of(url(name).toString());
        boolean started = Character.isLowerCase(letter);
        return new MemberRow(letter, started ? name : "", MemberRole.VOTER, urls, started ? urls : List.of());
    }

    private static HttpUrl url(String name) {
        return new HttpUrl(name, 2380);
    }
}
