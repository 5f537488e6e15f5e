package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.vertx.core.Vertx;
import java.util.Random;

/** Creates clients of a store with the default options. */
public final class Clients {
    private Clients() {}

    public static Upstream upstream(Vertx vertx, String endpoint) {
        return new Upstream(vertx, StoreEndpoint.parseList(endpoint), ClientOptions.DEFAULT, new Random(1));
    }

    /** Returns a client whose connection ends with its Vert.x instance. */
    public static EtcdClient connect(Vertx vertx, String endpoint) {
        return new EtcdClient(vertx, upstream(vertx, endpoint));
    }
}
