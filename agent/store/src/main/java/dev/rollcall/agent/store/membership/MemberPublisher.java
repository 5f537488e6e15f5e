package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.peer.Peers;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.agent.store.port.ReadIndex;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.member.MemberRow;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes this member's name and URLs whenever they differ from the member list, with retries. Peer URLs change here
 * only with an address of the host: peers learn the new one in the handshake, other clients from the member list.
 */
public final class MemberPublisher {
    private static final Logger log = LoggerFactory.getLogger(MemberPublisher.class);
    private static final long RETRY_MS = 200;
    /** Interval between checks of the host's addresses. */
    private static final long CHECK_INTERVAL_MS = 2_000;

    private final Vertx vertx;
    private final String name;
    private final MemberAddress address;
    private final PeerListenUrls listenUrls;
    private final Peers peers;
    private final ReadIndex readIndex;
    private final Proposer proposer;
    /** The peer URLs at the start. A {@code member update} changes the listeners only with a restart. */
    private volatile List<HttpUrl> startUrls = List.of();
    /** The replaced addresses when this member last connected to its peers. */
    private volatile Map<String, String> dialedWith = Map.of();

    private volatile @Nullable String lastProblem;
    private String lastListenError = "";
    private String lastError = "";
    private volatile boolean stopped;

    public MemberPublisher(Vertx vertx, MemberAddress address, Peers peers, ReadIndex readIndex, Proposer proposer) {
        this.vertx = vertx;
        this.name = address.config().name();
        this.address = address;
        this.listenUrls = new PeerListenUrls(address);
        this.peers = peers;
        this.readIndex = readIndex;
        this.proposer = proposer;
    }

    /** Opens the peer port, before {@link #start}. Blocks while it checks the addresses of the host. */
    public Future<Void> listen() {
        startUrls = address.storedPeerUrls();
        address.movedAddresses().refresh(startUrls.stream().map(HttpUrl::host).toList());
        address.refresh();
        dialedWith = address.movedAddresses().replacements();
        PeerListenUrls.Result first = listenUrls.of(startUrls);
        return first.mayPass() ? listen(first) : Future.failedFuture(new IllegalStateException(first.problem()));
    }

    private Future<Void> listen(PeerListenUrls.Result wanted) {
        if (wanted.problem() != null && !wanted.problem().equals(lastProblem)) {
            log.warn("{}", wanted.problem());
        }
        lastProblem = wanted.problem();
        return peers.listen(wanted.urls());
    }

    public void start() {
        readIndex
                .await(0)
                .compose(current -> havePeerUrlsChanged() ? updatePeerUrls() : Future.succeededFuture())
                .compose(v -> isPublished() ? Future.succeededFuture() : publish())
                .onSuccess(v -> checkLater())
                .onFailure(e -> {
                    log.debug("publishing this member's name and URLs failed, will retry: {}", e.getMessage());
                    vertx.setTimer(RETRY_MS, id -> check());
                });
    }

    /** Ends the checks. Any thread. */
    public void stop() {
        stopped = true;
    }

    private void checkLater() {
        vertx.setTimer(CHECK_INTERVAL_MS, id -> check());
    }

    private void check() {
        if (stopped) {
            return;
        }
        // Unordered, so that a slow name server delays no other blocking task.
        vertx.executeBlocking(
                        () -> {
                            address.refresh();
                            return listenUrls.of(startUrls);
                        },
                        false)
                .compose(this::listen)
                .onComplete(v -> lastListenError = "", this::logListenError)
                .onComplete(v -> {
                    redialIfMoved();
                    if (isPublished() && !havePeerUrlsChanged()) {
                        checkLater();
                    } else {
                        start();
                    }
                });
    }

    private void logListenError(Throwable cause) {
        String error = String.valueOf(cause.getMessage());
        if (!error.equals(lastListenError)) {
            log.warn("applying an address change of this host failed, will retry: {}", error);
        }
        lastListenError = error;
    }

    /** Connections that use a lost address are dead, but neither side is notified. */
    private void redialIfMoved() {
        Map<String, String> replacements = address.movedAddresses().replacements();
        if (!replacements.equals(dialedWith)) {
            dialedWith = replacements;
            peers.redial();
        }
    }

    private boolean havePeerUrlsChanged() {
        MemberRow row = address.members().get(address.self());
        return row != null && !HttpUrl.same(row.peerUrls(), toStrings(address.peerUrls()));
    }

    private Future<CommandResult> updatePeerUrls() {
        MemberUpdateRequest request = MemberUpdateRequest.newBuilder()
                .setID(address.self())
                .addAllPeerURLs(HttpUrl.sorted(address.peerUrls()))
                .build();
        return proposer.propose(CommandKind.MEMBER_UPDATE, request.toByteArray(), 0)
                .onSuccess(outcome -> logUpdate(request.getPeerURLsList(), outcome));
    }

    private void logUpdate(List<String> urls, CommandResult outcome) {
        String error =
                outcome.error() == null ? "" : String.valueOf(outcome.error().getMessage());
        if (error.isEmpty()) {
            log.info("peer URLs of this member updated to {}", urls);
        } else if (!error.equals(lastError)) {
            log.warn("updating this member's peer URLs to {} was rejected: {}", urls, error);
        }
        lastError = error;
    }

    private boolean isPublished() {
        MemberRow row = address.members().get(address.self());
        return row != null && row.name().equals(name) && row.clientUrls().equals(toStrings(address.clientUrls()));
    }

    private Future<CommandResult> publish() {
        Member member = Member.newBuilder()
                .setID(address.self())
                .setName(name)
                .addAllClientURLs(toStrings(address.clientUrls()))
                .build();
        return proposer.propose(CommandKind.PUBLISH, member.toByteArray(), 0);
    }

    private static List<String> toStrings(List<HttpUrl> urls) {
        return urls.stream().map(HttpUrl::toString).toList();
    }
}
