package dev.rollcall.agent.store.etcd.json;

import static java.util.Map.entry;

import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics.CallMeter;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.AccessProto;
import dev.rollcall.storage.api.ElectionProto;
import dev.rollcall.storage.api.LockProto;
import dev.rollcall.storage.api.Rpc;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A method that the gateway serves.
 *
 * @param meter counts its calls like those of gRPC clients, because etcd's gateway is a gRPC client
 */
record GatewayMethod(EtcdMethod method, CallMeter meter) {
    /** Loaded with the first request, because most agents get none. */
    private static final class ProtoFiles {
        /** By {@link EtcdMethod#path}. */
        static final Map<String, MethodDescriptor> METHODS = Stream.of(
                        Rpc.getDescriptor(),
                        LockProto.getDescriptor(),
                        ElectionProto.getDescriptor(),
                        AccessProto.getDescriptor())
                .flatMap(file -> file.getServices().stream())
                .flatMap(service -> service.getMethods().stream())
                .collect(Collectors.toUnmodifiableMap(
                        rpc -> "/" + rpc.getService().getFullName() + "/" + rpc.getName(), rpc -> rpc));
    }

    /** Source: etcd, the {@code google.api.http} annotations in {@code rpc.proto}. RangeStream has no path, and that of TokenRevoke is an addition. */
    private static final Map<String, EtcdMethod> PATHS = Map.ofEntries(
            entry("/v3/kv/range", EtcdMethod.RANGE),
            entry("/v3/kv/put", EtcdMethod.PUT),
            entry("/v3/kv/deleterange", EtcdMethod.DELETE_RANGE),
            entry("/v3/kv/txn", EtcdMethod.TXN),
            entry("/v3/kv/compaction", EtcdMethod.COMPACT),
            entry("/v3/watch", EtcdMethod.WATCH),
            entry("/v3/lease/grant", EtcdMethod.LEASE_GRANT),
            entry("/v3/lease/revoke", EtcdMethod.LEASE_REVOKE),
            entry("/v3/kv/lease/revoke", EtcdMethod.LEASE_REVOKE),
            entry("/v3/lease/keepalive", EtcdMethod.LEASE_KEEP_ALIVE),
            entry("/v3/lease/timetolive", EtcdMethod.LEASE_TIME_TO_LIVE),
            entry("/v3/kv/lease/timetolive", EtcdMethod.LEASE_TIME_TO_LIVE),
            entry("/v3/lease/leases", EtcdMethod.LEASE_LEASES),
            entry("/v3/kv/lease/leases", EtcdMethod.LEASE_LEASES),
            entry("/v3/cluster/member/add", EtcdMethod.MEMBER_ADD),
            entry("/v3/cluster/member/remove", EtcdMethod.MEMBER_REMOVE),
            entry("/v3/cluster/member/update", EtcdMethod.MEMBER_UPDATE),
            entry("/v3/cluster/member/list", EtcdMethod.MEMBER_LIST),
            entry("/v3/cluster/member/promote", EtcdMethod.MEMBER_PROMOTE),
            entry("/v3/maintenance/alarm", EtcdMethod.ALARM),
            entry("/v3/maintenance/status", EtcdMethod.STATUS),
            entry("/v3/maintenance/defragment", EtcdMethod.DEFRAGMENT),
            entry("/v3/maintenance/hashkv", EtcdMethod.HASH_KV),
            entry("/v3/maintenance/snapshot", EtcdMethod.SNAPSHOT),
            entry("/v3/maintenance/transfer-leadership", EtcdMethod.MOVE_LEADER),
            entry("/v3/maintenance/hash", EtcdMethod.HASH),
            entry("/v3/maintenance/downgrade", EtcdMethod.DOWNGRADE),
            entry("/v3/lock/lock", EtcdMethod.LOCK),
            entry("/v3/lock/unlock", EtcdMethod.UNLOCK),
            entry("/v3/election/campaign", EtcdMethod.CAMPAIGN),
            entry("/v3/election/proclaim", EtcdMethod.PROCLAIM),
            entry("/v3/election/leader", EtcdMethod.LEADER),
            entry("/v3/election/observe", EtcdMethod.OBSERVE),
            entry("/v3/election/resign", EtcdMethod.RESIGN),
            entry("/v3/auth/enable", EtcdMethod.AUTH_ENABLE),
            entry("/v3/auth/disable", EtcdMethod.AUTH_DISABLE),
            entry("/v3/auth/status", EtcdMethod.AUTH_STATUS),
            entry("/v3/auth/authenticate", EtcdMethod.AUTHENTICATE),
            entry("/v3/auth/token/revoke", EtcdMethod.TOKEN_REVOKE),
            entry("/v3/auth/user/add", EtcdMethod.USER_ADD),
            entry("/v3/auth/user/get", EtcdMethod.USER_GET),
            entry("/v3/auth/user/list", EtcdMethod.USER_LIST),
            entry("/v3/auth/user/delete", EtcdMethod.USER_DELETE),
            entry("/v3/auth/user/changepw", EtcdMethod.USER_CHANGE_PASSWORD),
            entry("/v3/auth/user/grant", EtcdMethod.USER_GRANT_ROLE),
            entry("/v3/auth/user/revoke", EtcdMethod.USER_REVOKE_ROLE),
            entry("/v3/auth/role/add", EtcdMethod.ROLE_ADD),
            entry("/v3/auth/role/get", EtcdMethod.ROLE_GET),
            entry("/v3/auth/role/list", EtcdMethod.ROLE_LIST),
            entry("/v3/auth/role/delete", EtcdMethod.ROLE_DELETE),
            entry("/v3/auth/role/grant", EtcdMethod.ROLE_GRANT_PERMISSION),
            entry("/v3/auth/role/revoke", EtcdMethod.ROLE_REVOKE_PERMISSION));

    /** Returns the methods by path. */
    static Map<String, GatewayMethod> byPath(GrpcMetrics meters) {
        return PATHS.entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, path -> of(path.getValue(), meters)));
    }

    private static GatewayMethod of(EtcdMethod method, GrpcMetrics meters) {
        return new GatewayMethod(method, meters.of(method.type(), method.service(), method.method()));
    }

    /** Its messages, and which of them are streams. */
    MethodDescriptor rpc() {
        return Objects.requireNonNull(ProtoFiles.METHODS.get(method.path()), method.path());
    }
}
