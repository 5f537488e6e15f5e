package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.etcd.MemberBackendFixture.parse;
import static dev.rollcall.agent.store.sim.Simulation.SECOND;

import dev.rollcall.agent.transport.agents.FollowRequest;
import dev.rollcall.agent.transport.agents.FollowResponse;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.WatchCancelRequest;
import dev.rollcall.storage.api.WatchProgressRequest;
import dev.rollcall.storage.api.WatchRequest;
import dev.rollcall.storage.api.WatchResponse;
import java.util.Arrays;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** Has a few watches on one stream. It asks for their progress, stops reading, and resumes them at other members. */
final class WatchClient {
    private static final int WATCHES = 2;

    private final Simulation world;
    private final String name;
    private final NavigableMap<Long, CheckedWatch> watches = new TreeMap<>();
    private final Set<Long> created = new HashSet<>();
    private final EtcdMethod method;
    private ClientStream stream;
    private long lastId;

    WatchClient(Simulation world, String name) {
        this.world = world;
        this.name = name;
        this.method = world.oneIn(2) ? EtcdMethod.WATCH : EtcdMethod.FOLLOW;
        this.stream = new ClientStream(world, method, this::received);
    }

    void next() {
        if (!world.hasClients()) {
            return;
        }
        watches.values().removeIf(CheckedWatch::isCompacted);
        // After the faults it leaves its watches alone, so that one that is stuck is noticed.
        if (!stream.isOpen() || (world.hasFaults() && world.oneIn(40))) {
            reconnect();
        } else if (watches.size() < WATCHES) {
            CheckedWatch watch = new CheckedWatch(world, ++lastId, method == EtcdMethod.FOLLOW);
            watches.put(lastId, watch);
            request(watch.resume(), watch.lease());
        } else if (world.hasFaults()) {
            disturb();
        }
        world.timeline.after(world.random.nextInt(100_000), this::next);
    }

    private void disturb() {
        if (world.oneIn(15)) {
            stream.stopReading(world.random.nextLong(SECOND));
        } else if (world.oneIn(10)) {
            request(
                    WatchRequest.newBuilder()
                            .setCancelRequest(WatchCancelRequest.newBuilder()
                                    .setWatchId(watches.pollFirstEntry().getKey())),
                    0);
        } else if (world.oneIn(2)) {
            askForProgress();
        }
    }

    private void askForProgress() {
        request(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()), 0);
    }

    private void request(WatchRequest.Builder request, long lease) {
        stream.request(
                method == EtcdMethod.WATCH
                        ? request
                        : FollowRequest.newBuilder().setWatch(request).setLease(lease));
    }

    private void reconnect() {
        stream.close();
        world.journal.countIf(!created.isEmpty(), Seen.WATCHES_RESUMED);
        created.clear();
        stream = new ClientStream(world, method, this::received);
        watches.values().forEach(watch -> request(watch.resume(), watch.lease()));
    }

    private void received(byte[] message) {
        WatchResponse response = method == EtcdMethod.WATCH
                ? parse(message, WatchResponse.getDefaultInstance())
                : parse(message, FollowResponse.getDefaultInstance()).getWatch();
        SimHost from = stream.member.host;
        world.journal.minor(name, Arrays.hashCode(message), () -> "gets from " + from + " " + Journal.text(response));
        if (response.getCreated()) {
            created.add(response.getWatchId());
        }
        watches.forEach((id, watch) -> {
            if (id == response.getWatchId()) {
                watch.received(response);
            } else if (response.getWatchId() == -1 && created.contains(id)) {
                watch.progressed(response.getHeader().getRevision());
            }
        });
        if (world.oneIn(100)) {
            stream.stopReading(world.random.nextInt(20_000));
        } else if (world.oneIn(4)) {
            world.timeline.after(0, this::askForProgress);
        }
    }

    /** Call it when the store has been idle for a while. */
    void checkAndClose() {
        if (stream.isOpen()) {
            watches.values().forEach(CheckedWatch::checkComplete);
        }
        stream.close();
    }
}
