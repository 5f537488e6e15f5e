package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.peer.ClusterInfo;
import dev.rollcall.agent.store.peer.ClusterInfoRequest;
import dev.rollcall.agent.store.peer.PeerPortHolder;
import dev.rollcall.agent.store.peer.PeerTls;
import dev.rollcall.registry.platform.settings.HttpUrl;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Looks for running peers before a member starts as a cluster without them. It holds the member's peer port first, so that members
 * which start at the same time find each other.
 */
record RivalSearch(MemberAddress address, PeerPortHolder port) {
    /** Longer than a peer's port is closed between its holder and its member. */
    private static final Duration PAUSE = Duration.ofMillis(500);

    /**
     * Returns the peers that run. An error response also counts.
     *
     * @param isRival whether a peer with this cluster counts
     */
    List<HttpUrl> among(List<HttpUrl> peers, Predicate<ClusterInfo> isRival) {
        if (peers.isEmpty()) {
            return List.of();
        }
        address.refresh();
        port.hold(new PeerListenUrls(address).of(address.storedPeerUrls()).urls());
        List<HttpUrl> found = ask(peers, isRival);
        if (!found.isEmpty()) {
            return found;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
        return ask(peers, isRival);
    }

    private List<HttpUrl> ask(List<HttpUrl> peers, Predicate<ClusterInfo> isRival) {
        PeerTls tls = new PeerTls(address.config().peerTls(), address.config().peerAddresses());
        return peers.stream().filter(url -> isRunning(url, tls, isRival)).toList();
    }

    private static boolean isRunning(HttpUrl url, PeerTls tls, Predicate<ClusterInfo> isRival) {
        try {
            return isRival.test(ClusterInfoRequest.send(url, tls));
        } catch (SocketException | InterruptedIOException | UnknownHostException e) {
            return false;
        } catch (ClusterInfoRequest.RefusedException e) {
            return !(e.getCause() instanceof SocketException || e.getCause() instanceof InterruptedIOException);
        } catch (IOException e) {
            return true;
        }
    }
}
