import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.registry.resolver.HealthReport;
import dev.rollcall.registry.resolver.RegistrationOptions;
import dev.rollcall.registry.resolver.RollcallClient;
import dev.rollcall.registry.resolver.RollcallOptions;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import io.vertx.core.Vertx;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Uses the etcd client and the library of release 8a9ba48. */
public class EtcdProgram {
    private static final String KEY = "8a9ba48/color";

    public static void main(String[] args) {
        try {
            run(EtcdClient.connect(Vertx.vertx(), args[0]));
            register(args[0]);
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void register(String agent) throws Exception {
        try (RollcallClient rollcall = RollcallClient.create(RollcallOptions.of(agent).withZone("eu-1"))) {
            BlockingQueue<Integer> sizes = new LinkedBlockingQueue<>();
            rollcall.subscribe("orders", endpoints -> sizes.add(endpoints.size()));
            rollcall.register(RegistrationOptions.of("orders", 8080).withTags("blue"))
                    .report(HealthReport.warning("the disk is almost full"));
            while (sizes.take() == 0) {
                System.out.println("orders has no endpoint yet");
            }
        }
    }

    private static void run(EtcdClient client) throws Exception {
        client.put(KEY, "blue").await();
        System.out.println("> read " + client.get(KEY).await().orElseThrow().getValue().toStringUtf8());

        BlockingQueue<Event> events = new LinkedBlockingQueue<>();
        client.watch(KEY, events::add);
        Event event;
        do {
            client.put(KEY, "green").await();
            event = events.poll(100, TimeUnit.MILLISECONDS);
        } while (event == null);
        System.out.println("> watched " + event.getKv().getValue().toStringUtf8());

        try {
            client.put(KEY, "red", 1).await();
        } catch (EtcdException e) {
            System.out.println("> refused " + e.code() + " " + e.getMessage());
        }
        client.close().await();
    }
}
