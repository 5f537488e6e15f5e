package dev.rollcall.agent.member.membership;

import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.base.net.HostAddress;
import dev.rollcall.agent.member.api.Proposer;
import dev.rollcall.agent.member.api.ReadIndex;
import dev.rollcall.agent.member.peer.Peers;
import dev.rollcall.storage.api.Member;
import dev.rollcall.storage.api.MemberUpdateRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.member.MemberRow;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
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
    private final Peers peers;
    private final ReadIndex readIndex;
    private final Proposer proposer;
    /** The peer URLs at the start. A {@code member update} changes the listeners only with a restart. */
    private volatile List<HttpUrl> startUrls = List.of();
    /** The replaced addresses when this member last connected to its peers. */
    private volatile Map<String, String> dialedWith = Map.of();

    private String lastListenError = "";
    private String lastError = "";
    private volatile boolean stopped;

    public MemberPublisher(Vertx vertx, MemberAddress address, Peers peers, ReadIndex readIndex, Proposer proposer) {
        this.vertx = vertx;
        this.name = address.config().name();
        this.address = address;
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
        for (HttpUrl url : startUrls) {
            if (address.config().urls().listenPeers().isEmpty()
                    && HostAddress.isExternal(url.host())
                    && !address.isLocal(url.host())) {
                log.warn(
                        "the peer port listens on all addresses, as behind NAT, because this host never had the address of"
                                + " {}: set --listen-peer-urls to choose one",
                        url);
            }
        }
        return peers.listen(address.listenPeerUrls(startUrls));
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
        vertx.executeBlocking(Executors.callable(address::refresh))
                .compose(v -> peers.listen(address.listenPeerUrls(startUrls)))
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
