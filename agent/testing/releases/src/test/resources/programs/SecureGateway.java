import dev.rollcall.registry.resolver.RollcallOptions;
import dev.rollcall.registry.resolver.RollcallResolver;
import dev.rollcall.registry.resolver.ServiceAddress;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.RequestOptions;
import java.nio.file.Path;

/**
 * A gateway to the service payments that connects as docs/operate/secure-cluster.md of the last release shows, and repeats no
 * request. Its arguments are {@code AGENTS CERTIFICATES --port PORT}.
 */
public class SecureGateway {
    public static void main(String[] args) {
        Vertx vertx = Vertx.vertx();
        Path certificates = Path.of(args[1]);
        RollcallOptions options = RollcallOptions.of(args[0].split(","))
                .withCaFile(certificates.resolve("ca.crt"))
                .withCertificate(certificates.resolve("agent.crt"), certificates.resolve("agent.key"))
                .withResilience(false);
        HttpClient client = RollcallResolver.create(vertx, options).httpClientBuilder().build();
        vertx.createHttpServer()
                .requestHandler(request -> client.request(new RequestOptions().setServer(ServiceAddress.of("payments")))
                        .compose(HttpClientRequest::send)
                        .onSuccess(response -> request.response().setStatusCode(response.statusCode()).end())
                        .onFailure(cause -> request.response().setStatusCode(502).end(cause.toString())))
                .listen(Integer.parseInt(args[3]), "127.0.0.1");
    }
}
