package dev.rollcall.agent.bench.load;

import dev.rollcall.agent.channel.GrpcChannel;
import io.netty.buffer.ByteBuf;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Unary calls of many clients. */
public record UnaryLoad(BiFunction<LoadOptions, Integer, RequestGenerator> requestsOfClient) implements Load {
    /** Puts of random keys. */
    public static Load puts() {
        return new UnaryLoad(KeyedRequests::puts);
    }

    /** Puts of all keys, if the total is the size of the key space. */
    public static Load allKeys() {
        return new UnaryLoad((options, client) -> KeyedRequests.allKeys(options));
    }

    /** Ranges of one random key each. */
    public static Load ranges(boolean serializable) {
        return new UnaryLoad((options, client) -> KeyedRequests.ranges(options, client, serializable));
    }

    /** Transactions of one comparison and some puts. */
    public static Load txns(int puts) {
        return new UnaryLoad((options, client) -> KeyedRequests.txns(options, client, puts));
    }

    /** Ranges and puts. */
    public static Load mixed(int readPercent, boolean serializable) {
        return new UnaryLoad((options, client) -> KeyedRequests.mixed(options, client, readPercent, serializable));
    }

    @Override
    public Prepared prepare(ConnectionPool connections, LoadOptions options) {
        return progress -> {
            LoadRun run = start(connections, options, options.total());
            run.await(progress);
            return run.result();
        };
    }

    /** Starts {@code total} operations. */
    LoadRun start(ConnectionPool connections, LoadOptions options, long total) {
        LoadRun run = new LoadRun(options.clients(), total, options.ratePerSecond());
        for (int i = 0; i < options.clients(); i++) {
            new Client(run, connections.channel(i), requestsOfClient.apply(options, i)).start();
        }
        return run;
    }

    static final class Client extends LoadClient {
        private final RequestGenerator requests;
        private @Nullable String error;

        Client(LoadRun run, GrpcChannel channel, RequestGenerator requests) {
            super(run, channel);
            this.requests = requests;
        }

        @Override
        void send(long number, long startNanos) {
            error = null;
            byte[] request = requests.next(number, startNanos);
            channel.unary(requests.method().path(), request, this);
        }

        @Override
        public void onMessage(ByteBuf message) {
            error = requests.check(message.readableBytes());
        }

        @Override
        public void onClose(@Nullable String callError) {
            complete(callError == null ? error : callError);
        }
    }
}
