package dev.rollcall.agent.adapters.consul.http.kv;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.consul.EntryList;
import dev.rollcall.agent.adapters.consul.KeyOperations;
import dev.rollcall.agent.adapters.consul.KeyState;
import dev.rollcall.agent.adapters.consul.KeyWrite;
import dev.rollcall.agent.adapters.consul.ListSource;
import dev.rollcall.agent.adapters.consul.Sessions;
import dev.rollcall.agent.adapters.consul.StoreKeys;
import dev.rollcall.agent.adapters.consul.http.request.ConsulResponse;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.storage.api.KeyValue;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.json.JsonArray;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Handlers of {@code /v1/kv}. */
record KeyHandlers(KeyOperations keys, Sessions sessions, QueryRunner queries, BodyMemory memory, BodyReader bodies) {
    private static final String PATH = "/v1/kv/";

    void get(RoutingContext context) {
        ByteString key = RequestPath.after(PATH, context);
        MultiMap parameters = context.request().params();
        if (parameters.contains("keys")) {
            // Consul accepts the misspelt name as well.
            String misspelt = context.request().getParam("seperator", "");
            ByteString separator = ByteString.copyFromUtf8(context.request().getParam("separator", misspelt));
            queries.run(context, List.of(KeyRange.prefix(StoreKeys.value(key))), mode -> {
                ListSource names = ListSource.ofKeys(keys.client(), key, separator, mode.stale());
                return StoreList.send(context, mode, names, memory, key.isEmpty());
            });
        } else if (parameters.contains("recurse")) {
            var watched = List.of(KeyRange.prefix(StoreKeys.value(key)), KeyRange.prefix(StoreKeys.lock(key)));
            queries.run(context, watched, mode -> {
                ListSource entries = EntryList.of(keys.client(), key, mode.stale());
                return StoreList.send(context, mode, entries, memory, false);
            });
        } else {
            requireKey(key);
            var watched = List.of(KeyRange.key(StoreKeys.value(key)), KeyRange.key(StoreKeys.lock(key)));
            queries.run(context, watched, mode -> {
                PartStream.Source entry =
                        stream -> keys.read(key, mode.stale(), 0).compose(state -> entry(context, mode, state, stream));
                return StoreList.sendParts(context, memory, KvRoutes.MAX_VALUE_BYTES, entry);
            });
        }
    }

    private static ByteString requireKey(ByteString key) {
        if (key.isEmpty()) {
            throw new RejectedException(400, "Missing key name");
        }
        return key;
    }

    private Future<Void> entry(RoutingContext context, QueryRunner.Mode mode, KeyState state, PartStream stream) {
        if (state.isUnchangedSince(mode.awaitedIndex())) {
            return Future.failedFuture(new QueryRunner.Unchanged(state.revision()));
        }
        mode.setHeaders(context, state.revision());
        KeyValue value = state.value();
        if (value == null) {
            return context.response().setStatusCode(404).end();
        }
        if (context.request().params().contains("raw")) {
            // A browser must neither guess the type of a value nor run it as a script of this origin.
            context.response()
                    .putHeader(HttpHeaders.CONTENT_TYPE, "text/plain")
                    .putHeader("X-Content-Type-Options", "nosniff")
                    .putHeader("Content-Security-Policy", "sandbox");
            return stream.write(Buffer.buffer(value.getValue().toByteArray()), true);
        }
        ConsulResponse.jsonHead(context);
        JsonArray list = JsonArray.of(EntryList.entry(value, state.info(), state.lock()));
        boolean pretty = context.request().params().contains("pretty");
        return stream.write(Buffer.buffer(pretty ? list.encodePrettily() + "\n" : list.encode()), true);
    }

    void put(RoutingContext context) {
        ByteString key = requireKey(RequestPath.after(PATH, context));
        refuseConflicts(context, "cas", "acquire", "release");
        MultiMap parameters = context.request().params();
        long flags = number(context, "flags");
        long cas = number(context, "cas");
        Function<byte[], Future<Boolean>> write = value -> condition(parameters, cas)
                .compose(condition -> keys.write(new KeyWrite(key, ByteString.copyFrom(value), flags, condition)));
        ConsulResponse.result(context, bodies.read(context, write));
    }

    private Future<KeyWrite.Condition> condition(MultiMap parameters, long cas) {
        if (parameters.contains("cas")) {
            return Future.succeededFuture(new KeyWrite.IfUnchanged(cas));
        }
        if (parameters.contains("release")) {
            return Future.succeededFuture(new KeyWrite.Release(sessionId(parameters.get("release"))));
        }
        if (!parameters.contains("acquire")) {
            return Future.succeededFuture(new KeyWrite.Always());
        }
        String id = sessionId(parameters.get("acquire"));
        return sessions.find(id, false).map(found -> {
            if (found.session() == null) {
                throw new RejectedException(500, "invalid session \"" + id + '"');
            }
            return new KeyWrite.Acquire(found.session());
        });
    }

    private static String sessionId(String id) {
        if (id.isEmpty()) {
            throw new RejectedException(500, "missing session");
        }
        return id;
    }

    void delete(RoutingContext context) {
        ByteString key = RequestPath.after(PATH, context);
        MultiMap parameters = context.request().params();
        // Consul deletes the prefix also for recurse=false.
        if (Parameters.flag(context, "recurse")) {
            refuseConflicts(context, "recurse", "cas");
            ConsulResponse.result(context, keys.deleteAll(key).map(true));
        } else if (parameters.contains("cas")) {
            ConsulResponse.result(context, keys.deleteIfUnchanged(requireKey(key), number(context, "cas")));
        } else {
            ConsulResponse.result(context, keys.delete(requireKey(key)).map(true));
        }
    }

    private static void refuseConflicts(RoutingContext context, String... names) {
        MultiMap parameters = context.request().params();
        List<String> given = Stream.of(names).filter(parameters::contains).toList();
        if (given.size() > 1) {
            throw new RejectedException(400, "Conflicting flags: " + String.join(", ", given));
        }
    }

    private static long number(RoutingContext context, String parameter) {
        try {
            return Long.parseUnsignedLong(context.request().getParam(parameter, "0"));
        } catch (NumberFormatException malformed) {
            throw new RejectedException(400, "Invalid " + parameter + ": use a number from 0 to 2^64-1");
        }
    }
}
