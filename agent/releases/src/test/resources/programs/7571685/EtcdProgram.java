import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import io.vertx.core.Vertx;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Uses the etcd client of release 7571685. */
public class EtcdProgram {
    private static final String KEY = "7571685/color";

    public static void main(String[] args) {
        try {
            run(EtcdClient.connect(Vertx.vertx(), args[0]));
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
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
