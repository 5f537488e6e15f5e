import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import dev.rollcall.client.NoEndpointsException;
import dev.rollcall.client.Registration;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.Subscription;
import dev.rollcall.registry.resolver.RollcallMetrics;
import dev.rollcall.registry.resolver.RollcallOptions;
import dev.rollcall.registry.resolver.RollcallResolver;
import dev.rollcall.registry.resolver.ServiceAddress;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.RequestOptions;
import java.nio.file.Path;

/** Does what docs/guides/java.md of the last release shows. Its arguments are an agent and a cache directory. */
public class GuideProgram {
    public static void main(String[] args) {
        try {
            registerAndLookUp(args[0]);
            sendRequest(args[0], Path.of(args[1]));
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void registerAndLookUp(String agent) {
        try (Rollcall rollcall = Rollcall.builder().agents(agent).zone("eu-1").build()) {
            Registration orders = rollcall.register(Instance.of("orders", 8080).withTags("blue"));
            Subscription blue = rollcall.subscribe("blue.orders");
            System.out.println("> picked " + blue.pick().authority().replaceFirst(".*:", ""));
            orders.report(Health.warning("the disk is 90 % full"));
            try {
                rollcall.subscribe("green.orders").pick();
            } catch (NoEndpointsException e) {
                System.out.println("> no endpoint");
            }
        }
    }

    private static void sendRequest(String agent, Path cache) {
        RollcallResolver resolver = RollcallResolver.create(
                Vertx.vertx(), RollcallOptions.of(agent).withZone("eu-1").withCacheDirectory(cache));
        MeterRegistry meters = new SimpleMeterRegistry();
        new RollcallMetrics(resolver).bindTo(meters);
        HttpClient client = resolver.httpClientBuilder().build();
        ServiceAddress web = ServiceAddress.of("web");
        Object body = client.request(new RequestOptions().setServer(web).setURI("/hello"))
                .compose(HttpClientRequest::send)
                .compose(response -> {
                    resolver.reportStatus(web, response);
                    return response.body();
                })
                .await();
        System.out.println("> " + body);
        System.out.println("> metrics " + !meters.getMeters().isEmpty());
    }
}
