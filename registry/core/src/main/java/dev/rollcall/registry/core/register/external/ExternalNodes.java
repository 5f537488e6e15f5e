package dev.rollcall.registry.core.register.external;

import dev.rollcall.registry.core.agents.ExternalNode;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.register.RequestFailedException;
import dev.rollcall.registry.core.register.RequestFailedException.Kind;
import dev.rollcall.registry.core.register.StoreWriter;
import dev.rollcall.registry.core.store.CompareAndRetry;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Changes the records of hosts without an agent, and their copies in the services on them. Thread-safe. */
public final class ExternalNodes {
    private static final CompareAndRetry RETRY = ExternalServices.retry("the node");

    private final EventLoop loop;
    private final TimedStore store;
    private final ExternalServices services;

    /** @param revision of the last change; 0 if the key does not exist */
    public record Stored(Optional<ExternalNode> node, long revision) {}

    /** @param store reads the records */
    public ExternalNodes(EventLoop loop, KeyValue store, ExternalServices services) {
        this.loop = loop;
        this.store = new TimedStore(loop, store);
        this.services = services;
    }

    public Future<Stored> find(String name) {
        return loop.call(() -> store.find(ExternalNode.key(name))
                .map(found -> new Stored(
                        found.map(ExternalNode::decode),
                        found.map(KeyValue.Pair::modRevision).orElse(0L))));
    }

    /**
     * Creates, changes or deletes a node.
     *
     * @param change gets the current node, and returns none to delete it; may run more than once
     * @return the revision of the write; 0 if there was none
     */
    public Future<Long> change(String name, UnaryOperator<Optional<ExternalNode>> change, StoreWriter writer) {
        return loop.call(() -> RETRY.run(() -> find(name).compose(stored -> {
            Optional<ExternalNode> changed = change.apply(stored.node());
            if (changed.equals(stored.node())) {
                return Future.succeededFuture(0L);
            }
            String key = ExternalNode.key(name);
            Op write = changed.<Op>map(node -> new Put(key, node.encode(), 0)).orElse(new Delete(key));
            List<Compare> unchanged = List.of(new Compare(key, stored.revision()));
            return (stored.revision() == 0 ? requireRoom() : Future.<Void>succeededFuture())
                    .compose(room -> loop.timed(writer.write(unchanged, List.of(write))))
                    .compose(result -> CompareAndRetry.ifWritten(result.succeeded(), result.revision()));
        })));
    }

    private Future<Void> requireRoom() {
        String full = "there are " + ExternalNode.MAX + " external nodes already: deregister some";
        return loop.call(() -> services.count(ExternalNode.PREFIX))
                .compose(keys -> keys < ExternalNode.MAX
                        ? Future.succeededFuture()
                        : Future.failedFuture(new RequestFailedException(Kind.CONFLICT, full)));
    }

    /**
     * Copies a node into its services. These are separate transactions, so it repeats until the node has not changed meanwhile.
     *
     * @param writers returns the writer for a service
     */
    public Future<Void> copyToServices(String name, Function<String, StoreWriter> writers) {
        return RETRY.run(() -> find(name).compose(before -> {
            Future<Void> copied = before.node().map(node -> copy(node, writers)).orElseGet(Future::succeededFuture);
            return copied.compose(done -> find(name))
                    .compose(after -> after.equals(before) ? Future.succeededFuture() : CompareAndRetry.conflict());
        }));
    }

    /** Any user can put a service on the node. One that cannot be changed must not hold back the others. */
    private Future<Void> copy(ExternalNode node, Function<String, StoreWriter> writers) {
        UnaryOperator<ExternalService> moved = one -> one.on(node.address(), node.state());
        return services.matching(one -> one.isOn(node.name()) && !one.equals(moved.apply(one)))
                .compose(outdated -> {
                    List<Future<?>> changes = new ArrayList<>();
                    Future<?> last = Future.succeededFuture();
                    for (ExternalServices.Entry entry : outdated) {
                        last = last.transform(previous -> previous.cause() instanceof TimeoutException
                                ? Future.failedFuture(previous.cause())
                                : services.change(entry.service(), entry.id(), moved, writers.apply(entry.service())));
                        changes.add(last);
                    }
                    return Future.join(changes).mapEmpty();
                });
    }
}
