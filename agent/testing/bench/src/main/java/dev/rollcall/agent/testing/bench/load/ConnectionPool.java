package dev.rollcall.agent.testing.bench.load;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** The connections of a load, spread evenly over the endpoints. Clients are spread evenly over the connections. */
public final class ConnectionPool implements AutoCloseable {
    private static final int CONNECT_TIMEOUT_S = 5;

    /** Reads the processor time of the servers, in microseconds; always 0 if they run elsewhere. */
    final DoubleSupplier serverCpuUs;

    private final List<GrpcChannel> channels = new ArrayList<>();

    /**
     * Opens the connections.
     *
     * @throws CommandException if one cannot be opened
     */
    public ConnectionPool(
            GrpcClient client, List<StoreEndpoint> endpoints, int connections, DoubleSupplier serverCpuUs) {
        this.serverCpuUs = serverCpuUs;
        List<CompletableFuture<GrpcChannel>> connecting = new ArrayList<>();
        for (int i = 0; i < connections; i++) {
            connecting.add(connect(client, endpoints.get(i % endpoints.size())));
        }
        for (int i = 0; i < connections; i++) {
            try {
                channels.add(connecting.get(i).join());
            } catch (CompletionException e) {
                connecting.forEach(channel -> {
                    var unused = channel.thenAccept(GrpcChannel::close);
                });
                throw new CommandException(
                        "no etcd v3 server responds at " + endpoints.get(i % endpoints.size()) + ": is it running?");
            }
        }
    }

    /** Opens one connection, within 5 s. */
    public static CompletableFuture<GrpcChannel> connect(GrpcClient client, StoreEndpoint endpoint) {
        return client.connect(endpoint).orTimeout(CONNECT_TIMEOUT_S, TimeUnit.SECONDS);
    }

    public int size() {
        return channels.size();
    }

    /** The connection of a client. */
    public GrpcChannel channel(int client) {
        return channels.get(client % channels.size());
    }

    @Override
    public void close() {
        channels.forEach(GrpcChannel::close);
    }
}
