package dev.rollcall.agent.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the commands advise at a TLS port whose authority they do not know. */
class TlsAdviceTest {
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void stopServer() {
        vertx.close().await();
    }

    @ParameterizedTest
    @CsvSource({
        "status, http",
        "status, https",
        "doctor, http",
        "doctor, https",
        "kv get a, https",
        "member list, https",
        "services, https"
    })
    void asksForTheAuthority(String command, String scheme, @TempDir Path directory) {
        run(0, "certs", "init", "--directory", directory.toString(), "--hosts", "127.0.0.1");
        var files =
                new PemKeyCertOptions().setCertPath(directory + "/server.crt").setKeyPath(directory + "/server.key");
        int port = vertx.createHttpServer(new HttpServerOptions().setSsl(true).setKeyCertOptions(files))
                .requestHandler(request -> request.response().end())
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
        String text = run(1, (command + " --endpoints=" + scheme + "://127.0.0.1:" + port).split(" "));
        assertTrue(text.contains("--cacert"), text);
        assertFalse(text.contains("start the agent"), text);
    }

    private static String run(int exit, String... args) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(output, true, UTF_8);
        assertEquals(exit, Commands.run(List.of(args), Map.of(), stream, stream), () -> output.toString(UTF_8));
        return output.toString(UTF_8);
    }
}
