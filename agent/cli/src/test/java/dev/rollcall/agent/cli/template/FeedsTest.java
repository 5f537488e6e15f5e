package dev.rollcall.agent.cli.template;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which lists reach a template, with agents that send one event each. */
@Timeout(60)
class FeedsTest {
    private static final String ONE =
            "'endpoints':[{'id':'a','address':'::1','port':80,'status':'passing','weight':1}]";
    private static final String NONE = "'endpoints':[]";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    private String item = "${i.hostport}";

    FeedsTest() throws IOException {
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void anUnreliableListReplacesNoFile() {
        for (String event : List.of(NONE + ",'stale':true", ONE + ",'stale':true", ONE + ",'incomplete':true")) {
            assertThrows(IOException.class, () -> render(true, event), event);
        }
    }

    @Test
    void withoutAFileAnUnreliableListIsUsedUnlessItIsEmpty() throws Exception {
        assertEquals("[::1]:80", render(false, ONE + ",'stale':true"));
        assertThrows(IOException.class, () -> render(false, NONE + ",'incomplete':true"));
    }

    @Test
    void passesOnNewFieldsAndCompletesTheNames() throws Exception {
        item = "${i.owner} ${i.name} ${i.registeredId} ${i.weight}";
        assertEquals(
                "ann web a 1", render(false, ONE.replace("'weight':1", "'weight':1,'service':'web','owner':'ann'")));
    }

    @Test
    void asksTheNextAgent() throws Exception {
        assertEquals("[::1]:80", render(true, NONE + ",'stale':true", "broken", ONE));
    }

    @Test
    void anEmptyListThatLastsIsUsed() throws Exception {
        assertEquals("none", render(true, NONE));
    }

    private String render(boolean inFile, String... events) throws Exception {
        String prefix = "/" + Files.createTempDirectory(directory, "").getFileName() + "/";
        server.createContext(prefix, exchange -> {
            int agent = exchange.getRequestURI().getPath().charAt(prefix.length()) - '0';
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody()
                    .write((": web\n\ndata: {" + events[agent].replace('\'', '"') + "}\n\n")
                            .getBytes(StandardCharsets.UTF_8));
            exchange.getResponseBody().flush();
        });
        List<TemplateFeeds.Agent> agents = IntStream.range(0, events.length)
                .<TemplateFeeds.Agent>mapToObj(agent -> path -> URI.create(
                                "http://127.0.0.1:" + server.getAddress().getPort() + prefix + agent + path)
                        .toURL()
                        .openConnection(Proxy.NO_PROXY)
                        .getInputStream())
                .toList();
        Path template = Files.writeString(
                directory.resolve("t.ftl"), "<#list service('web') as i>" + item + "<#else>none</#list>");
        try (TemplateFeeds feeds =
                new TemplateFeeds(agents, TemplateFeeds.Names.REGISTERED, Duration.ofMillis(1), line -> {})) {
            return new Updater(template, true, feeds, line -> {}).renderOnce("", inFile);
        }
    }
}
