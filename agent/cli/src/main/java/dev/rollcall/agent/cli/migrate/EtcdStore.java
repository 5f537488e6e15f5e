package dev.rollcall.agent.cli.migrate;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.LeaseLeasesRequest;
import dev.rollcall.storage.api.LeaseLeasesResponse;
import dev.rollcall.storage.api.LeaseStatus;
import dev.rollcall.storage.api.LeaseTimeToLiveRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One side of {@code export etcd}. It repeats requests after an election or an ended login. Thread-safe. */
public final class EtcdStore implements AuthChanges {
    /** A blocking client. */
    public interface Client {
        /** @throws EtcdException if the request fails */
        <T extends Message> T call(EtcdMethod method, Message request, Parser<T> parser);

        /** Gets a new token. Returns false if there is no password. */
        boolean logIn();
    }

    private final String name;
    private final Client client;
    private volatile boolean reached;

    /** @param name for messages, such as {@code etcd at a:2379} */
    public EtcdStore(String name, Client client) {
        this.name = name;
        this.client = client;
    }

    /** Sends a request that may take effect twice. */
    <T extends Message> T call(EtcdMethod method, Message request, Parser<T> parser) {
        return Objects.requireNonNull(callUnless(error -> false, method, request, parser));
    }

    /** Like {@link #call}, but returns null for an expected error. */
    <T extends Message> @Nullable T callUnless(
            Predicate<EtcdException> expected, EtcdMethod method, Message request, Parser<T> parser) {
        try {
            return repeat(method, request, parser);
        } catch (EtcdException e) {
            if (expected.test(e)) {
                return null;
            }
            throw failed(e);
        }
    }

    @Override
    public void change(EtcdError harmless, EtcdMethod method, Message request) {
        callUnless(harmless::matches, method, request, Empty.parser());
    }

    /** Like {@link #call}, but throws the error of the store. */
    <T extends Message> T repeat(EtcdMethod method, Message request, Parser<T> parser) {
        for (int attempt = 1; ; attempt++) {
            try {
                T response = client.call(method, request, parser);
                reached = true;
                return response;
            } catch (EtcdException e) {
                // A JSON Web Token ends with each change of users or roles.
                boolean ended = EtcdError.INVALID_AUTH_TOKEN.matches(e) || EtcdError.AUTH_OLD_REVISION.matches(e);
                boolean temporary = e.code() == GrpcStatus.UNAVAILABLE
                        || e.code() == GrpcStatus.DEADLINE_EXCEEDED
                        || EtcdError.TOO_MANY_REQUESTS.matches(e);
                if (!(ended ? attempt < 3 && client.logIn() : temporary && reached && Workers.backOff(attempt))) {
                    throw e;
                }
            }
        }
    }

    CopyException failed(EtcdException error) {
        String advice = "";
        if (EtcdError.NO_SPACE.matches(error)) {
            advice = ": raise its --quota-backend-bytes";
        } else if (EtcdError.COMPACTED.matches(error)) {
            advice = ": stop the clients that write or compact";
        } else if (EtcdError.PERMISSION_DENIED.matches(error)) {
            advice = ": use a user with the role root";
        }
        return new CopyException(name + ": " + error.text().replaceFirst("^rollcall: ", "") + advice);
    }

    /** The number of all keys, and the current revision. */
    RangeResponse count() {
        RangeRequest all = KeyCursor.ALL.toBuilder().setCountOnly(true).build();
        return call(EtcdMethod.RANGE, all, RangeResponse.parser());
    }

    List<Long> leases() {
        var all = call(EtcdMethod.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance(), LeaseLeasesResponse.parser());
        return all.getLeasesList().stream().map(LeaseStatus::getID).toList();
    }

    /** Returns null for a lease that has ended. */
    @Nullable
    LeaseTimeToLiveResponse lease(long id) {
        var request = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
        Predicate<EtcdException> ended = EtcdError.LEASE_NOT_FOUND::matches;
        var lease = callUnless(ended, EtcdMethod.LEASE_TIME_TO_LIVE, request, LeaseTimeToLiveResponse.parser());
        return lease == null || lease.getTTL() < 0 ? null : lease;
    }

    @Override
    public String toString() {
        return name;
    }
}
