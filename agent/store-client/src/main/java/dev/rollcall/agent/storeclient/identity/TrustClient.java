package dev.rollcall.agent.storeclient.identity;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.ClusterTls;
import dev.rollcall.agent.transport.tls.ClusterVerifier;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.RenewRequest;
import dev.rollcall.storage.api.TrustErrors;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Enrolls and renews a key on connections of its own, which it closes.
 *
 * @param voters are tried in random order
 */
public record TrustClient(Vertx vertx, List<StoreEndpoint> voters, ClusterTls tls) {
    private static final long TIMEOUT_MS = 10_000;

    /** Returns a client of the cluster that an invitation names. */
    public static TrustClient of(Vertx vertx, InvitationText invitation, List<StoreEndpoint> further, HolderKey key) {
        List<StoreEndpoint> voters = Stream.concat(InvitationLine.voters(invitation).stream(), further.stream())
                .toList();
        return new TrustClient(vertx, voters, InvitationLine.tls(invitation, key));
    }

    public Future<CertificateResponse> enroll(EnrollRequest.Builder request) {
        return call(
                EtcdMethod.ENROLL,
                request.setPublicKey(ByteString.copyFrom(tls.key().publicKey())).build());
    }

    public Future<CertificateResponse> renew(RenewRequest request) {
        return call(EtcdMethod.RENEW, request);
    }

    private Future<CertificateResponse> call(EtcdMethod method, Message request) {
        return vertx.executeBlocking(
                        () -> TlsCredentials.ofCluster(
                                "joining", ClusterTls.Use.TO_VOTERS, TlsSettings.Protocols.DEFAULT, () -> tls, null),
                        false)
                .compose(credentials -> {
                    // A host that joins with hundreds of others needs more time than a running agent allows.
                    ClientOptions options = new ClientOptions(5_000, TIMEOUT_MS, 1 << 20, 10, 5_000, 10_000, 5_000);
                    Upstream upstream = new Upstream(vertx, voters, options.withTls(credentials), new Random());
                    return upstream.unary(method, request.toByteArray(), CallContext.internal(false, TIMEOUT_MS))
                            .onComplete(ended -> upstream.close());
                })
                .compose(response -> Requests.parseResponse(CertificateResponse.parser(), response), this::explained);
    }

    /** An address of a voter that has moved can belong to another cluster, so only all of them together prove anything. */
    private Future<CertificateResponse> explained(Throwable failure) {
        int others = String.valueOf(failure.getMessage()).split(ClusterVerifier.OTHER_CLUSTER, -1).length - 1;
        return Future.failedFuture(
                others < Set.copyOf(voters).size()
                        ? failure
                        : TrustErrors.refusal("this invitation is of another cluster than the one at "
                                + voters.stream()
                                        .map(StoreEndpoint::authority)
                                        .distinct()
                                        .collect(Collectors.joining(", "))
                                + ": get a new one with 'rollcall invite'"));
    }
}
