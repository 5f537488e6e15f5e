import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.client.Endpoint;
import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import dev.rollcall.client.Rollcall;
import dev.rollcall.client.Subscription;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Uses the etcd client and the library of release d7e8b3f. */
public class EtcdProgram {
    private static final String KEY = "d7e8b3f/color";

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
        try (Rollcall rollcall = Rollcall.builder().agents(agent).zone("eu-1").build()) {
            BlockingQueue<Integer> sizes = new LinkedBlockingQueue<>();
            Subscription stock = rollcall.subscribe("blue.Stock_Service:grpc", endpoints -> sizes.add(endpoints.size()));
            Instance instance = Instance.of("Stock_Service", 8080).withPort("grpc", 9090).withTags("blue");
            rollcall.register(instance.withWanAddress("127.0.0.9").withDrainDelay(Duration.ZERO))
                    .report(Health.warning("the disk is almost full"));
            while (sizes.take() == 0) {
                System.out.println("Stock_Service has no endpoint yet");
            }
            Endpoint picked = stock.pick();
            if (picked.port() != 9090 || !rollcall.services().get().contains("web")) {
                throw new IllegalStateException("picked " + picked + " among " + rollcall.services().get());
            }
            if (!stock.standby().isEmpty()) {
                throw new IllegalStateException("a service without a rule has the standby " + stock.standby());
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
