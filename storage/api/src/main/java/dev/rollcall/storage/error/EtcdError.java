package dev.rollcall.storage.error;

/**
 * Errors of the etcd API.
 *
 * @deprecated use the constant of the same name in {@link dev.rollcall.storage.api.EtcdError}
 */
@Deprecated(since = "0.2.0")
public enum EtcdError {
    EMPTY_KEY,
    KEY_NOT_FOUND,
    VALUE_PROVIDED,
    LEASE_PROVIDED,
    TOO_MANY_OPS,
    DUPLICATE_KEY,
    INVALID_CLIENT_API_VERSION,
    INVALID_SORT_OPTION,
    MEMBER_BAD_URLS,
    REQUEST_TOO_LARGE,
    USER_EMPTY,
    ROLE_EMPTY,
    AUTH_FAILED,
    PERMISSION_NOT_GIVEN,
    INVALID_AUTH_MANAGEMENT,
    AUTH_OLD_REVISION,
    COMPACTED,
    FUTURE_REVISION,
    LEASE_TTL_TOO_LARGE,
    NO_SPACE,
    LEASE_NOT_FOUND,
    MEMBER_NOT_FOUND,
    LEASE_EXISTS,
    MEMBER_EXISTS,
    PEER_URL_EXISTS,
    NOT_LEARNER,
    LEARNER_NOT_READY,
    TOO_MANY_LEARNERS,
    CLUSTER_ID_MISMATCH,
    AUTH_NOT_ENABLED,
    NOT_LEADER,
    NOT_CAPABLE,
    NOT_SUPPORTED_FOR_LEARNER,
    BAD_LEADER_TRANSFEREE,
    NO_LEADER,
    LEADER_CHANGED,
    STOPPED,
    TIMEOUT,
    TIMEOUT_LEADER_FAIL,
    TIMEOUT_CONNECTION_LOST,
    TIMEOUT_WAIT_APPLIED,
    UNHEALTHY,
    TIMEOUT_LEADER_TRANSFER,
    TOO_MANY_REQUESTS,
    NOT_ENOUGH_STARTED,
    PERMISSION_DENIED,
    INVALID_AUTH_TOKEN,
    CORRUPT,
    CANCELED;

    /** Returns an exception with the code and text of this error. */
    public EtcdException exception() {
        return dev.rollcall.storage.api.EtcdError.valueOf(name()).exception();
    }

    /** gRPC status code. */
    public int code() {
        return exception().code();
    }

    /** Error text of the API. */
    public String text() {
        return exception().text();
    }
}
