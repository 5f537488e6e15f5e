package dev.rollcall.agent.adapters.http.page;

import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.Bodies;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.storage.files.Sha256;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Routes of the web page: the static files below {@code /ui/}, which {@code /} leads to. They are read from the class path for each request, because
 * few agents are asked for them and browsers keep them. Everything that the page shows comes from the other APIs.
 *
 * @param writes whether the page offers to change keys
 */
public record WebPageRoutes(boolean writes) {
    private static final String PATH = "/ui/";
    /** Has no slash, so that no other directory can be read. */
    private static final Pattern FILE = Pattern.compile("[a-z]+\\.(html|css|js|svg)");

    private static final Map<String, String> MEDIA_TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "svg", "image/svg+xml");

    /** The page shows text from services. Even if that became HTML by mistake, no script in it would run. */
    private static final String POLICY =
            "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; object-src 'none'";

    /** Mounts all routes. */
    public void mountOn(Router router) {
        router.route(PATH + "*").handler(AllowedMethods.only("GET,HEAD", this::respond));
        // Other methods keep the response for an unknown path.
        router.route("/").handler(context -> {
            HttpMethod method = context.request().method();
            if (method.equals(HttpMethod.GET) || method.equals(HttpMethod.HEAD)) {
                respond(context);
            } else {
                context.next();
            }
        });
    }

    private void respond(RoutingContext context) {
        String path = context.normalizedPath();
        if (!path.startsWith(PATH)) {
            // Relative, for proxies that serve the agent below a path of their own.
            context.response()
                    .setStatusCode(307)
                    .putHeader(HttpHeaders.LOCATION, "ui/")
                    .end();
            return;
        }
        String name = path.equals(PATH) ? "index.html" : path.substring(PATH.length());
        Matcher file = FILE.matcher(name);
        Future<@Nullable Buffer> found =
                file.matches() ? context.vertx().executeBlocking(() -> read(name), false) : Future.succeededFuture();
        found.onFailure(context::fail).onSuccess(content -> {
            if (content == null) {
                Problem.send(context, 404, "unknown path " + path);
            } else {
                send(context, MEDIA_TYPES.getOrDefault(file.group(1), ""), content);
            }
        });
    }

    private static void send(RoutingContext context, String type, Buffer content) {
        String tag = '"' + HexFormat.of().formatHex(Sha256.create().digest(content.getBytes()), 0, 16) + '"';
        HttpServerResponse response = context.response()
                .putHeader(HttpHeaders.ETAG, tag)
                .putHeader(HttpHeaders.CACHE_CONTROL, "no-cache")
                .putHeader("Content-Security-Policy", POLICY)
                .putHeader("X-Content-Type-Options", "nosniff")
                .putHeader("Referrer-Policy", "no-referrer");
        if (tag.equals(context.request().getHeader(HttpHeaders.IF_NONE_MATCH))) {
            response.setStatusCode(304).end();
        } else {
            response.putHeader(HttpHeaders.CONTENT_TYPE, type).end(Bodies.of(context, content));
        }
    }

    /** Returns a file, or null if it does not exist. */
    private @Nullable Buffer read(String name) throws IOException {
        try (InputStream file =
                WebPageRoutes.class.getResourceAsStream("/dev/rollcall/agent/adapters/http/ui/" + name)) {
            if (file == null) {
                return null;
            }
            byte[] bytes = file.readAllBytes();
            return name.endsWith(".html")
                    ? Buffer.buffer(new String(bytes, StandardCharsets.UTF_8)
                            .replace("${version}", Version.ROLLCALL)
                            .replace("${writes}", String.valueOf(writes)))
                    : Buffer.buffer(bytes);
        }
    }
}
