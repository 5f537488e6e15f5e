package dev.rollcall.agent.transport.call;

/** The methods of the etcd v3 API that an agent supports, and those that Rollcall adds. */
public enum EtcdMethod {
    RANGE("KV", "Range", Kind.READ),
    RANGE_STREAM("KV", "RangeStream", Kind.STREAM),
    PUT("KV", "Put", Kind.WRITE),
    DELETE_RANGE("KV", "DeleteRange", Kind.WRITE),
    TXN("KV", "Txn", Kind.WRITE),
    COMPACT("KV", "Compact", Kind.WRITE),
    WATCH("Watch", "Watch", Kind.STREAM),
    LEASE_GRANT("Lease", "LeaseGrant", Kind.WRITE),
    LEASE_REVOKE("Lease", "LeaseRevoke", Kind.WRITE),
    LEASE_KEEP_ALIVE("Lease", "LeaseKeepAlive", Kind.STREAM),
    LEASE_TIME_TO_LIVE("Lease", "LeaseTimeToLive", Kind.READ),
    LEASE_LEASES("Lease", "LeaseLeases", Kind.READ),
    MEMBER_ADD("Cluster", "MemberAdd", Kind.WRITE),
    MEMBER_REMOVE("Cluster", "MemberRemove", Kind.WRITE),
    MEMBER_UPDATE("Cluster", "MemberUpdate", Kind.WRITE),
    MEMBER_PROMOTE("Cluster", "MemberPromote", Kind.WRITE),
    MEMBER_LIST("Cluster", "MemberList", Kind.READ),
    ALARM("Maintenance", "Alarm", Kind.WRITE),
    STATUS("Maintenance", "Status", Kind.READ),
    HASH("Maintenance", "Hash", Kind.READ),
    HASH_KV("Maintenance", "HashKV", Kind.READ),
    DEFRAGMENT("Maintenance", "Defragment", Kind.WRITE),
    SNAPSHOT("Maintenance", "Snapshot", Kind.STREAM),
    MOVE_LEADER("Maintenance", "MoveLeader", Kind.WRITE),
    DOWNGRADE("Maintenance", "Downgrade", Kind.WRITE),
    AUTH_ENABLE("Auth", "AuthEnable", Kind.WRITE),
    AUTH_DISABLE("Auth", "AuthDisable", Kind.WRITE),
    AUTH_STATUS("Auth", "AuthStatus", Kind.READ),
    AUTHENTICATE("Auth", "Authenticate", Kind.READ),
    USER_ADD("Auth", "UserAdd", Kind.WRITE),
    USER_GET("Auth", "UserGet", Kind.READ),
    USER_LIST("Auth", "UserList", Kind.READ),
    USER_DELETE("Auth", "UserDelete", Kind.WRITE),
    USER_CHANGE_PASSWORD("Auth", "UserChangePassword", Kind.WRITE),
    USER_GRANT_ROLE("Auth", "UserGrantRole", Kind.WRITE),
    USER_REVOKE_ROLE("Auth", "UserRevokeRole", Kind.WRITE),
    ROLE_ADD("Auth", "RoleAdd", Kind.WRITE),
    ROLE_GET("Auth", "RoleGet", Kind.READ),
    ROLE_LIST("Auth", "RoleList", Kind.READ),
    ROLE_DELETE("Auth", "RoleDelete", Kind.WRITE),
    ROLE_GRANT_PERMISSION("Auth", "RoleGrantPermission", Kind.WRITE),
    ROLE_REVOKE_PERMISSION("Auth", "RoleRevokePermission", Kind.WRITE),
    LOCK("v3lockpb", "Lock", "Lock", Kind.WAIT),
    UNLOCK("v3lockpb", "Lock", "Unlock", Kind.WRITE),
    CAMPAIGN("v3electionpb", "Election", "Campaign", Kind.WAIT),
    PROCLAIM("v3electionpb", "Election", "Proclaim", Kind.WRITE),
    LEADER("v3electionpb", "Election", "Leader", Kind.READ),
    OBSERVE("v3electionpb", "Election", "Observe", Kind.STREAM),
    RESIGN("v3electionpb", "Election", "Resign", Kind.WRITE),
    IDENTIFY("rollcallpb", "Access", "Identify", Kind.READ),
    GRANT_LIST("rollcallpb", "Access", "GrantList", Kind.READ),
    TOKEN_CREATE("rollcallpb", "Access", "TokenCreate", Kind.WRITE),
    TOKEN_LIST("rollcallpb", "Access", "TokenList", Kind.READ),
    TOKEN_REVOKE("rollcallpb", "Access", "TokenRevoke", Kind.WRITE),
    FOUND("rollcallpb", "Trust", "Found", Kind.WRITE),
    ENROLL("rollcallpb", "Trust", "Enroll", Kind.WRITE),
    RENEW("rollcallpb", "Trust", "Renew", Kind.WRITE),
    INVITE("rollcallpb", "Trust", "Invite", Kind.WRITE),
    REVOKE("rollcallpb", "Trust", "Revoke", Kind.WRITE),
    ROTATE("rollcallpb", "Trust", "Rotate", Kind.WRITE),
    DESCRIBE("rollcallpb", "Trust", "Describe", Kind.READ),
    AUDIT("rollcallpb", "Trust", "Audit", Kind.READ),
    DESCRIBE_STORE("rollcallpb", "Agents", "DescribeStore", Kind.READ),
    READ_RANGES("rollcallpb", "Agents", "ReadRanges", Kind.READ),
    FOLLOW("rollcallpb", "Agents", "Follow", Kind.STREAM),
    KEEP_LEASES("rollcallpb", "Agents", "KeepLeases", Kind.STREAM),
    DIGEST_LEASE("rollcallpb", "Agents", "DigestLease", Kind.READ),
    ADMIT("rollcallpb", "Agents", "Admit", Kind.STREAM);

    /** Determines whether a call can be retried when its outcome is unknown. */
    public enum Kind {
        /** Has no effect: can be retried at another endpoint. */
        READ,
        /** May have taken effect: never retried once it may have been sent. */
        WRITE,
        /**
         * Has one request and one response, which can take any time. Opened like a stream, so that the backend learns when
         * the client cancels.
         */
        WAIT,
        /** A stream of responses, and possibly of requests. */
        STREAM
    }

    private final String service;
    private final String method;
    private final String path;
    private final Kind kind;

    EtcdMethod(String service, String method, Kind kind) {
        this("etcdserverpb", service, method, kind);
    }

    EtcdMethod(String protoPackage, String service, String method, Kind kind) {
        this.service = protoPackage + "." + service;
        this.method = method;
        this.path = "/" + this.service + "/" + method;
        this.kind = kind;
    }

    /** Service name with its package. */
    public String service() {
        return service;
    }

    /** Path of the method in gRPC requests. */
    public String path() {
        return path;
    }

    /** Method name. */
    public String method() {
        return method;
    }

    public Kind kind() {
        return kind;
    }

    /** Whether this is a unary call whose duration grows with the store, so that only its caller limits it. */
    public boolean isMaintenance() {
        return this == COMPACT || this == DEFRAGMENT || this == HASH || this == HASH_KV;
    }

    /** The call type as named in gRPC metrics. */
    public String type() {
        if (kind != Kind.STREAM) {
            return "unary";
        }
        return switch (this) {
            case WATCH, FOLLOW, LEASE_KEEP_ALIVE, KEEP_LEASES -> "bidi_stream";
            default -> "server_stream";
        };
    }
}
