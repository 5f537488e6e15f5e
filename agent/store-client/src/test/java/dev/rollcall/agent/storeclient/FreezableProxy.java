package dev.rollcall.agent.storeclient;

import dev.rollcall.agent.storeclient.fixture.ServerFixture;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetSocket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A TCP proxy that can stop forwarding without closing connections, like a stopped process or a lost route. */
final class FreezableProxy {
    private final NetClient client;
    private final NetServer server;
    private final StoreEndpoint target;
    private final List<NetSocket> sockets = new CopyOnWriteArrayList<>();
    private volatile boolean frozen;

    FreezableProxy(ServerFixture fixture, StoreEndpoint target) {
        this.target = target;
        this.client = fixture.vertx().createNetClient();
        this.server = ServerFixture.await(
                fixture.vertx().createNetServer().connectHandler(this::connect).listen(0, "127.0.0.1"));
        fixture.closeLater(server::close);
    }

    StoreEndpoint endpoint() {
        return new StoreEndpoint("127.0.0.1", server.actualPort());
    }

    /** Stops forwarding. New connections are accepted, and all stay open. */
    void freeze() {
        frozen = true;
        sockets.forEach(NetSocket::pause);
    }

    void thaw() {
        frozen = false;
        sockets.forEach(NetSocket::resume);
    }

    private void connect(NetSocket inbound) {
        inbound.pause();
        client.connect(target.port(), target.host())
                .onSuccess(outbound -> {
                    link(inbound, outbound);
                    link(outbound, inbound);
                    if (!frozen) {
                        inbound.resume();
                        outbound.resume();
                    }
                })
                .onFailure(cause -> inbound.close());
    }

    private void link(NetSocket from, NetSocket to) {
        sockets.add(from);
        from.pause();
        from.handler(to::write);
        from.closeHandler(v -> {
            sockets.remove(from);
            to.close();
        });
    }
}
