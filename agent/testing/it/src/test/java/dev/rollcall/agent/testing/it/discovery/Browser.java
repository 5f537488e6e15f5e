package dev.rollcall.agent.testing.it.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;

/** Headless Chromium, controlled by chromedriver through the WebDriver protocol. */
final class Browser implements AutoCloseable {
    /** Source: W3C WebDriver, 12.1. */
    private static final String ELEMENT = "element-6066-11e4-a52e-4f735466cecf";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Program driver;
    private final String url;
    private final String session;

    /** Skips the test if Chromium or its driver is not installed. */
    static void assume() {
        Program.assume("chromium");
        Program.assume("chromedriver");
    }

    Browser() throws IOException, InterruptedException {
        int port = TestCluster.ports(1).get(0);
        driver = Program.start(List.of("chromedriver", "--port=" + port));
        driver.await("started successfully");
        url = "http://127.0.0.1:" + port;
        // Chromium's sandbox does not work for root, and /dev/shm is small in containers.
        JsonArray arguments =
                new JsonArray(List.of("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"));
        JsonObject options = new JsonObject().put("goog:chromeOptions", new JsonObject().put("args", arguments));
        JsonObject capabilities = new JsonObject().put("alwaysMatch", options);
        JsonObject created = (JsonObject) call("POST", "/session", new JsonObject().put("capabilities", capabilities));
        session = "/session/" + created.getString("sessionId");
    }

    void open(String page) throws IOException, InterruptedException {
        call("POST", session + "/url", new JsonObject().put("url", page));
    }

    /** Returns the visible text of the page. */
    String text() throws IOException, InterruptedException {
        return String.valueOf(run("return document.body.innerText"));
    }

    Object run(String script) throws IOException, InterruptedException {
        return call(
                "POST",
                session + "/execute/sync",
                new JsonObject().put("script", script).put("args", new JsonArray()));
    }

    /** Clicks an element, which must be visible. */
    void click(String xpath) {
        Await.until("the element is clicked before the page replaces it", () -> {
            HttpResponse<String> response = send("POST", element(xpath) + "/click", new JsonObject());
            boolean replaced = response.body().contains("stale element reference");
            assertTrue(replaced || response.statusCode() == 200, response::body);
            return !replaced;
        });
    }

    void resize(int width, int height) throws IOException, InterruptedException {
        JsonObject metrics = JsonObject.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false);
        call(
                "POST",
                session + "/goog/cdp/execute",
                JsonObject.of("cmd", "Emulation.setDeviceMetricsOverride", "params", metrics));
    }

    void reload() throws IOException, InterruptedException {
        call("POST", session + "/refresh", new JsonObject());
    }

    /** Types into an element. */
    void type(String xpath, String text) throws IOException, InterruptedException {
        call("POST", element(xpath) + "/value", new JsonObject().put("text", text));
    }

    private String element(String xpath) throws IOException, InterruptedException {
        JsonObject found = (JsonObject) call(
                "POST",
                session + "/element",
                new JsonObject().put("using", "xpath").put("value", xpath));
        return session + "/element/" + found.getString(ELEMENT);
    }

    private HttpResponse<String> send(String method, String path, JsonObject body)
            throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body.encode()))
                .timeout(Duration.ofSeconds(60))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private Object call(String method, String path, JsonObject body) throws IOException, InterruptedException {
        HttpResponse<String> response = send(method, path, body);
        assertEquals(200, response.statusCode(), response::body);
        Object value = new JsonObject(response.body()).getValue("value");
        return value == null ? "" : value;
    }

    @Override
    public void close() throws IOException {
        try {
            call("DELETE", session, new JsonObject());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            driver.close();
        }
    }
}
