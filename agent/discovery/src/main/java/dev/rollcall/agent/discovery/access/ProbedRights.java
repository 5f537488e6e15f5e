package dev.rollcall.agent.discovery.access;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.http.StoreErrors;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.storage.api.AuthRoleListRequest;
import dev.rollcall.storage.api.AuthRoleListResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The permissions of a caller at etcd, which does not list them. Each question is a request without an
 * effect, which the store refuses or not. While the store is away, the last answers hold.
 */
final class ProbedRights implements Rights {
    /** Of each action, so that lookups do not displace what a drain needs. */
    private static final int MAX_ANSWERS = 32;

    private static final int MAX_PROBES = 256;
    private static final int PARALLEL_PROBES = 32;

    private final EtcdClient client;
    private final String user;
    private final Map<Question, Answer> answers = new ConcurrentHashMap<>();

    private final AtomicInteger probes = new AtomicInteger();

    private record Question(Action action, String prefix) {}

    private record Answer(boolean allowed, long nanos) {}

    /** @param client has the credentials of the caller */
    ProbedRights(EtcdClient client, String user) {
        this.client = client;
        this.user = user;
    }

    /** Returns the user that a JSON Web Token names; empty for another token. The store has to verify it. */
    static String userOf(@Nullable String token) {
        String[] parts = token == null ? new String[0] : token.split("\\.", -1);
        try {
            byte[] claims = Base64.getUrlDecoder().decode(parts.length == 3 ? parts[1] : "");
            return new JsonReader(new JsonObject(Buffer.buffer(claims))).text("username");
        } catch (IllegalArgumentException | DecodeException | InvalidServiceException malformed) {
            return "";
        }
    }

    /** Reads no value, and needs no quorum. */
    static Future<?> read(EtcdClient client, String prefix) {
        return probe(client, TxnParts.get(keys(prefix).request().setSerializable(true)));
    }

    /** Both branches are checked, and only the empty one runs. */
    private static Future<?> probe(EtcdClient client, RequestOp op) {
        return client.txn(TxnRequest.newBuilder().addFailure(op).build());
    }

    private static KeyRange keys(String prefix) {
        return KeyRange.prefix(ByteString.copyFromUtf8(prefix));
    }

    @Override
    public String user() {
        return user;
    }

    @Override
    public Future<Predicate<String>> select(Action action, Collection<String> services) {
        List<String> distinct = services.stream().distinct().toList();
        Future<Boolean> all =
                action == Action.READ || distinct.size() > 1 ? coversAll(action) : Future.succeededFuture(false);
        return all.compose(covered -> covered ? Future.succeededFuture(service -> true) : each(action, distinct));
    }

    private Future<Predicate<String>> each(Action action, List<String> services) {
        Set<String> allowed = ConcurrentHashMap.newKeySet();
        Future<?> asked = Future.succeededFuture();
        for (int from = 0; from < services.size(); from += PARALLEL_PROBES) {
            List<String> batch = services.subList(from, Math.min(from + PARALLEL_PROBES, services.size()));
            asked = asked.compose(previous -> Future.all(batch.stream()
                    .map(service -> ask(new Question(action, InstanceRecord.INSTANCES + service + "/"))
                            .map(yes -> yes && allowed.add(service)))
                    .toList()));
        }
        return asked.map(done -> allowed::contains);
    }

    @Override
    public Future<Boolean> coversAll(Action action) {
        return ask(new Question(action, InstanceRecord.INSTANCES));
    }

    @Override
    public Future<Boolean> isRoot() {
        AuthRoleListRequest request = AuthRoleListRequest.getDefaultInstance();
        Future<?> roles = client.call(EtcdMethod.ROLE_LIST, request, AuthRoleListResponse.parser());
        return Identities.within(Identities.TIMEOUT_MS, outcome(roles));
    }

    @Override
    public @Nullable Map<String, String> readRanges() {
        Answer all = answers.get(new Question(Action.READ, InstanceRecord.INSTANCES));
        return all != null && all.allowed() ? GrantedRights.ALL_SERVICES : null;
    }

    private Future<Boolean> ask(Question question) {
        Answer known = answers.get(question);
        boolean read = question.action() == Action.READ;
        long now = System.nanoTime();
        // One lookup asks again. Those that arrive meanwhile use the last answer.
        if (known != null
                && read
                && (now - known.nanos() < Identities.CURRENT_NANOS
                        || !answers.replace(question, known, new Answer(known.allowed(), now)))) {
            return Future.succeededFuture(known.allowed());
        }
        if (probes.incrementAndGet() > MAX_PROBES) {
            probes.decrementAndGet();
            return known != null && read
                    ? Future.succeededFuture(known.allowed())
                    : Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
        }
        String prefix = question.prefix();
        Future<?> probe = read ? read(client, prefix) : probe(client, TxnParts.delete(keys(prefix)));
        probe.onComplete(ended -> probes.decrementAndGet());
        Future<Boolean> answer = outcome(probe).onSuccess(allowed -> remember(question, allowed));
        return Identities.within(known == null ? Identities.TIMEOUT_MS : Identities.FALLBACK_MS, answer)
                .recover(cause -> known == null ? Future.failedFuture(cause) : Future.succeededFuture(known.allowed()));
    }

    private void remember(Question question, boolean allowed) {
        if (answers.put(question, new Answer(allowed, System.nanoTime())) == null) {
            answers.entrySet().stream()
                    .filter(entry -> entry.getKey().action() == question.action()
                            && !entry.getKey().prefix().equals(InstanceRecord.INSTANCES))
                    .map(entry -> Map.entry(entry.getKey(), entry.getValue().nanos()))
                    .sorted(Map.Entry.<Question, Long>comparingByValue().reversed())
                    .skip(MAX_ANSWERS)
                    .forEach(old -> answers.remove(old.getKey()));
        }
    }

    private static Future<Boolean> outcome(Future<?> probe) {
        return probe.map(true)
                .recover(cause ->
                        StoreErrors.isDenied(cause) ? Future.succeededFuture(false) : Future.failedFuture(cause));
    }
}
