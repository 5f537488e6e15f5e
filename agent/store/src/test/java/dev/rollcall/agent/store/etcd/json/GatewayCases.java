package dev.rollcall.agent.store.etcd.json;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * The requests in {@code cases.txt} with the responses that etcd returns. A case is a line with method, path and body, and
 * the lines of the response, each after its HTTP status. Cases are separated by blank lines.
 */
public final class GatewayCases {
    private static final Pattern SERVER_FIELDS = Pattern.compile("\"(cluster_id|member_id|raft_term)\":\"\\d+\"");
    private static final Pattern REMAINING_TTL = Pattern.compile("\"TTL\":\"\\d+\",\"granted");
    /** Builds of etcd differ in this space, so that no client relies on it. */
    private static final Pattern SPACE_AFTER_COMMA = Pattern.compile(", (?=[\"{\\[])");

    /** Each release of Go words errors of syntax differently, so that no client relies on them. */
    private static final Pattern SYNTAX_ERROR = Pattern.compile("\"message\":\"invalid (character|escape sequence) .*");

    private GatewayCases() {}

    /** Sends all requests to a new store and compares the responses byte by byte. */
    public static void check(int port) throws IOException, InterruptedException {
        UnaryOperator<String> compared = text -> SYNTAX_ERROR.matcher(text).replaceAll("an error of syntax");
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        int checked = 0;
        for (String block : read().split("\n\n", -1)) {
            String[] lines = block.strip().split("\n", -1);
            if (lines[0].startsWith("#")) {
                continue;
            }
            String[] request = lines[0].split(" ", 3);
            HttpResponse<String> response = http.send(
                    HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + request[1]))
                            .method(
                                    request[0],
                                    HttpRequest.BodyPublishers.ofString(request.length > 2 ? request[2] : ""))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            StringBuilder actual = new StringBuilder(lines[0]);
            for (String line : comparable(response.body()).split("\n", -1)) {
                actual.append('\n').append((response.statusCode() + " " + line).strip());
            }
            assertEquals(compared.apply(String.join("\n", lines)), compared.apply(actual.toString()));
            checked++;
        }
        assertTrue(checked > 50, "only " + checked + " cases");
    }

    private static String comparable(String body) {
        String text = body.replace('\u00a0', ' ').stripTrailing(); // builds of etcd differ here as well
        text = SPACE_AFTER_COMMA.matcher(text).replaceAll(",");
        text = SERVER_FIELDS.matcher(text).replaceAll("\"$1\":\"1\"");
        return REMAINING_TTL.matcher(text).replaceAll("\"TTL\":\"1\",\"granted");
    }

    private static String read() throws IOException {
        try (InputStream file = GatewayCases.class.getResourceAsStream("cases.txt")) {
            return new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
