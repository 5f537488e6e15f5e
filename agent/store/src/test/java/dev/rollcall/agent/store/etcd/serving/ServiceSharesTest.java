package dev.rollcall.agent.store.etcd.serving;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.bytes;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.join;
import static dev.rollcall.agent.store.etcd.MemberBackendFixture.putOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.etcd.MemberBackendFixture;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.DeleteRangeRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.UserAddOptions;
import dev.rollcall.storage.mvcc.RangeUsage.Size;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The user of a service is refused before the store is full. */
class ServiceSharesTest {
    private static final String SHOP = "rollcall/instances/shop/";
    private static final LeaseGrantRequest LEASE =
            LeaseGrantRequest.newBuilder().setTTL(600).build();

    private final MemberBackendFixture local = new MemberBackendFixture();

    @BeforeEach
    void enable() {
        local.member.indexQuotaBytes = 1 << 20;
        local.member.quotaBytes = 4 << 20;
        for (String service : List.of("shop", "pay")) {
            role(
                    "service-" + service,
                    Stream.of("instances", "endpoints", "critical", "external", "agents")
                            .map(kind -> "rollcall/" + kind + "/" + service + "/")
                            .toArray(String[]::new));
            user(service, "service-" + service);
        }
        role("all", "rollcall/");
        role("service-mesh", "mesh/");
        user("host", "service-shop", "service-pay");
        user("plain", "all");
        user("mesh", "service-mesh");
        user(TokenFormats.VOTER_USER, "all");
        user("root", "root", "service-shop");
        ok("root", EtcdMethod.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance());
    }

    @AfterEach
    void close() {
        local.close();
    }

    @ParameterizedTest
    @CsvSource({
        "instances,30000,0",
        "instances,0,0",
        "endpoints,0,100000",
        "critical,3000,0",
        "external,3000,0",
        "agents,3000,0"
    })
    void refusedUserCanDeleteAndWritesAgainAfterACompaction(String kind, int keyBytes, int valueBytes) {
        String prefix = "rollcall/" + kind + "/shop/";
        IntFunction<MessageLite> put = i ->
                putOf(prefix + i + "k".repeat(keyBytes), "v".repeat(valueBytes)).build();
        assertOnlyRefused("shop", EtcdMethod.PUT, put);

        ok(
                "shop",
                EtcdMethod.DELETE_RANGE,
                DeleteRangeRequest.newBuilder()
                        .setKey(bytes(prefix))
                        .setRangeEnd(end(prefix))
                        .build());
        assertOthersRegister();
        ok(
                "root",
                EtcdMethod.COMPACT,
                CompactionRequest.newBuilder()
                        .setRevision(local.member.kv().revision())
                        .setPhysical(true)
                        .build());
        assertEquals(
                Optional.of(Size.ZERO),
                local.member.kv().usage().around(bytes(prefix).toByteArray()));
        ok("shop", EtcdMethod.PUT, put.apply(0));
    }

    @Test
    void oldRevisionsCount() {
        assertOnlyRefused("shop", EtcdMethod.PUT, i -> putOf(SHOP, "").build());
    }

    @Test
    void nestedTransactionsCount() {
        assertOnlyRefused(
                "shop",
                EtcdMethod.TXN,
                i -> TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder()
                                .setRequestTxn(TxnRequest.newBuilder()
                                        .addSuccess(RequestOp.newBuilder().setRequestPut(largeKey(SHOP + i)))))
                        .build());
    }

    @Test
    void leasesCountUntilTheyEnd() {
        assertOnlyRefused(
                "shop",
                EtcdMethod.LEASE_GRANT,
                i -> LEASE.toBuilder().setID(i + 1).build());
        for (int id = 1; id <= 3; id++) {
            ok(
                    "shop",
                    EtcdMethod.LEASE_REVOKE,
                    LeaseRevokeRequest.newBuilder().setID(id).build());
        }
        ok("shop", EtcdMethod.LEASE_GRANT, LEASE);
    }

    @ParameterizedTest
    @ValueSource(strings = {SHOP, "rollcall/history/shop/"})
    void whatVotersWriteForAServiceCounts(String prefix) {
        assertOnlyRefused(TokenFormats.VOTER_USER, EtcdMethod.PUT, i -> largeKey(prefix + i));
    }

    @Test
    void writesInFlightCount() {
        Semaphore apply = new Semaphore(0);
        local.member.holdApply(apply);
        List<Future<byte[]>> puts = local.onLoop(() -> IntStream.range(0, 100)
                .mapToObj(i ->
                        local.backend.unary(EtcdMethod.PUT, largeKey(SHOP + i).toByteArray(), as("shop")))
                .toList());
        apply.release();
        join(Future.join(puts).otherwiseEmpty().toCompletionStage().toCompletableFuture());
        assertOthersRegister();
    }

    @Test
    void keysOfAllServicesOfAPrefixCountAlsoIfTheyAreOlderThanTheRole() {
        for (int i = 0; i < 14; i++) {
            ok("root", EtcdMethod.PUT, largeKey("rollcall/instances/team-" + i + "/"));
        }
        role("service-team-*", "rollcall/instances/team-");
        role("service-team-3", "rollcall/instances/team-3/");
        user("team", "service-team-*");
        user("three", "service-team-3");

        assertTrue(send("team", EtcdMethod.PUT, largeKey("rollcall/instances/team-new/"))
                .contains("take 412 KiB of the index"));
        ok("three", EtcdMethod.PUT, largeKey("rollcall/instances/team-3/b"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop", ""})
    void forbiddenWriteRaisesNoAlarm(String user) {
        local.member.quotaBytes = 1 << 20;
        assertEquals(
                EtcdError.NO_SPACE.text(),
                send(user, EtcdMethod.PUT, putOf("other", "v".repeat(1 << 20)).build()));
        assertOthersRegister();
    }

    @ParameterizedTest
    @CsvSource({"root," + SHOP, "plain," + SHOP, "mesh,mesh/"})
    void otherUsersKeepTheLimitsOfEtcd(String user, String prefix) {
        assertEquals(EtcdError.NO_SPACE.text(), firstError(user, EtcdMethod.PUT, i -> largeKey(prefix + i)));
        assertTrue(local.member.onApply(() -> local.member.alarms().raised(AlarmType.NOSPACE)));
    }

    private void assertOnlyRefused(String user, EtcdMethod method, IntFunction<MessageLite> request) {
        String error = firstError(user, method, request);
        assertTrue(error.contains("user " + user + " exceeds a service's share"), error);
        assertOthersRegister();
    }

    private void assertOthersRegister() {
        for (String user : List.of("pay", "host", TokenFormats.VOTER_USER)) {
            ok(user, EtcdMethod.LEASE_GRANT, LEASE);
            ok(user, EtcdMethod.PUT, putOf("rollcall/instances/pay/1", "{}").build());
        }
    }

    private String firstError(String user, EtcdMethod method, IntFunction<MessageLite> request) {
        ok(user, method, request.apply(0));
        return IntStream.range(1, 20_000)
                .mapToObj(i -> send(user, method, request.apply(i)))
                .filter(error -> !error.isEmpty())
                .findFirst()
                .orElseThrow();
    }

    /** Returns the text of the error; empty for none. */
    private String send(String user, EtcdMethod method, MessageLite request) {
        return join(local.onLoop(() -> local.backend.unary(method, request.toByteArray(), as(user)))
                .map("")
                .otherwise(error -> ((EtcdException) error).text())
                .toCompletionStage()
                .toCompletableFuture());
    }

    private void ok(String user, EtcdMethod method, MessageLite request) {
        assertEquals("", send(user, method, request), user);
    }

    private static CallContext as(String user) {
        return new CallContext(
                new Caller(Caller.Kind.CLIENT, "10.0.0.1:4711", null, user.isEmpty() ? null : user), false, 0);
    }

    private static PutRequest largeKey(String prefix) {
        return putOf(prefix + "k".repeat(30_000), "").build();
    }

    private static ByteString end(String prefix) {
        int last = prefix.length() - 1;
        return bytes(prefix.substring(0, last) + (char) (prefix.charAt(last) + 1));
    }

    private void role(String name, String... prefixes) {
        ok(
                "root",
                EtcdMethod.ROLE_ADD,
                AuthRoleAddRequest.newBuilder().setName(name).build());
        for (String prefix : prefixes) {
            Permission.Builder permission = Permission.newBuilder()
                    .setPermType(Permission.Type.READWRITE)
                    .setKey(bytes(prefix))
                    .setRangeEnd(end(prefix));
            ok(
                    "root",
                    EtcdMethod.ROLE_GRANT_PERMISSION,
                    AuthRoleGrantPermissionRequest.newBuilder()
                            .setName(name)
                            .setPerm(permission)
                            .build());
        }
    }

    private void user(String name, String... roles) {
        ok(
                "root",
                EtcdMethod.USER_ADD,
                AuthUserAddRequest.newBuilder()
                        .setName(name)
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
        for (String role : roles) {
            ok(
                    "root",
                    EtcdMethod.USER_GRANT_ROLE,
                    AuthUserGrantRoleRequest.newBuilder()
                            .setUser(name)
                            .setRole(role)
                            .build());
        }
    }
}
