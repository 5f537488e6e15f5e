package dev.rollcall.agent.adapters.xds;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.adapters.xds.ServiceDirectory.Listed;
import dev.rollcall.agent.adapters.xds.XdsProto.Any;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryRequest;
import dev.rollcall.agent.adapters.xds.XdsProto.DiscoveryResponse;
import dev.rollcall.agent.adapters.xds.XdsProto.Node;
import dev.rollcall.agent.adapters.xds.XdsRequests.RefusedException;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.server.CallListener;
import dev.rollcall.agent.transport.server.ServerCall;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.model.Resilience;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.heap.ShrinkingSet;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One xDS call. Each request replaces the names of its type, and only new names and changes get a response. Confined to the event
 * loop of its connection.
 *
 * <p>The stream keeps what has changed, not responses, so a slow client costs no memory. A response with listeners or clusters has
 * all of them, because clients delete the others. One with assignments has the changed ones.
 */
final class XdsStream implements CallListener {
    private static final Logger LOG = LoggerFactory.getLogger(XdsStream.class);
    private static final String WILDCARD = "*";
    private static final int MAX_BATCH_BYTES = 256 << 10;
    private static final int MAX_TEXT = 500;
    private static final long RECHECK_MS = 1_000;

    /** Memory of a service in the lists of all clusters that a stream has read and sent. */
    static final int CLUSTER_BYTES = 200;

    private static final AtomicLong IDS = new AtomicLong();

    private enum State {
        /** The first check of permissions has not succeeded, so nothing is sent. */
        UNIDENTIFIED,
        IDLE,
        /** Exactly one call of {@link #send} waits for the connection. */
        SENDING,
        CLOSED
    }

    /** At most one check of permissions is in flight. It is outdated if names were added since it began. */
    private enum Check {
        NONE,
        RUNNING,
        OUTDATED
    }

    /** While it lasts, the client has lists from an earlier stream, which this agent must not empty. A stream resumes once. */
    private enum Resumption {
        NONE,
        LASTING,
        ENDED
    }

    private final long streamId = IDS.incrementAndGet();
    private final XdsService xds;
    private final ServerCall call;
    private final ReadScope scope;
    private final Context context;
    private final Feeds feeds;
    private final Runnable directoryListener = this::directoryChanged;

    private final Map<String, XdsSubscription> watches = new TreeMap<>();
    /** Types for which the client has named a resource. For the others, no name means all. */
    private final Set<ResourceType> named = EnumSet.noneOf(ResourceType.class);

    private final Set<ResourceType> wildcards = EnumSet.noneOf(ResourceType.class);
    private final Set<ResourceType> unsentLists = EnumSet.noneOf(ResourceType.class);
    private final Set<XdsSubscription> unsentAssignments = new ShrinkingSet<>();

    /** The services of the wildcard that the client may read; null while they are unknown. */
    private @Nullable Map<String, Listed> readable;

    private Map<String, Listed> sentClusters = Map.of();

    private String client;
    private String zone = "";
    private Resilience resilience = Resilience.ON;
    private String userAgent = "";
    private long responses;
    private int lastRejection;
    private long watchBytes;
    private long reservedBytes;
    private long recheckTimer = -1;
    private long resumeTimer = -1;
    private long unservedRequests;
    /** Whether the limit of targets has refused a subset, which the next check of permissions asks for again. */
    private boolean lacksSubsets;

    private State state = State.UNIDENTIFIED;
    private Check check = Check.NONE;
    private Resumption resumption = Resumption.NONE;

    XdsStream(XdsService xds, ServerCall call, ReadScope scope, Context context, Feeds feeds) {
        this.xds = xds;
        this.call = call;
        this.scope = scope;
        this.context = context;
        this.feeds = feeds;
        this.client = call.remoteAddress();
    }

    @Override
    public void message(byte[] message) {
        orRefuse(() -> handle(XdsRequests.parse(message)));
    }

    private void handle(DiscoveryRequest request) {
        if (request.hasNode() && responses == 0) {
            Node node = request.getNode();
            String program = node.getUserAgentName().isEmpty() ? "" : " (" + node.getUserAgentName() + ")";
            client = text(node.getId() + program).strip() + " at " + call.remoteAddress();
            String given = node.getLocality().getZone();
            zone = given.length() > MAX_TEXT ? "" : given;
            resilience = XdsRequests.resilience(node);
            userAgent = node.getUserAgentName();
        }
        // Only the aggregated service needs the type.
        ResourceType type =
                request.getTypeUrl().isEmpty() ? ResourceType.ASSIGNMENT : ResourceType.of(request.getTypeUrl());
        if (LOG.isDebugEnabled()) {
            LOG.debug(
                    "xds: stream {} of client {}: {} for {} with {} names, nonce '{}'",
                    streamId,
                    client,
                    request.hasErrorDetail() ? "NACK" : "request",
                    type == null ? text(request.getTypeUrl()) : type,
                    request.getResourceNamesCount(),
                    text(request.getResponseNonce()));
        }
        if (type == null) {
            if (unservedRequests++ == 0) {
                LOG.warn(
                        "xds: client {} gets no {}: only Listener, Cluster and ClusterLoadAssignment of v3 are served",
                        client,
                        text(request.getTypeUrl()));
            }
            return;
        }
        // Node.js repeats a rejection when it subscribes to more.
        if (request.hasErrorDetail() && lastRejection != (type + request.getResponseNonce()).hashCode()) {
            lastRejection = (type + request.getResponseNonce()).hashCode();
            xds.rejected(
                    client, type, text(request.getErrorDetail().getMessage().toStringUtf8()));
        }
        if (request.getResponseNonce().isEmpty() && !request.getVersionInfo().isEmpty()) {
            beginResuming();
        }
        if (subscribe(type, request.getResourceNamesList()) || state == State.UNIDENTIFIED) {
            checkPermissions();
        }
    }

    private static String text(String given) {
        return PlainText.escape(given.length() > MAX_TEXT ? given.substring(0, MAX_TEXT) + "..." : given);
    }

    /** Replaces the names of a type. Returns whether any is new. */
    private boolean subscribe(ResourceType type, List<String> given) {
        Set<String> names = new HashSet<>(given);
        if (!names.isEmpty()) {
            named.add(type);
        }
        boolean added =
                type != ResourceType.ASSIGNMENT && setWildcard(type, names.remove(WILDCARD) || !named.contains(type));
        for (Iterator<XdsSubscription> all = watches.values().iterator(); all.hasNext(); ) {
            XdsSubscription watch = all.next();
            if (!names.contains(watch.name) && watch.types.remove(type) && watch.types.isEmpty()) {
                watch.close();
                all.remove();
                unsentAssignments.remove(watch);
                watchBytes -= XdsSubscription.bytes(watch.name);
            }
        }
        int count = watches.size();
        for (String name : names) {
            if (!watches.containsKey(name)) {
                watchBytes += XdsSubscription.bytes(name);
                count++;
            }
        }
        XdsRequests.requireFewNames(count);
        reserve();
        for (String name : names) {
            XdsSubscription watch =
                    watches.computeIfAbsent(name, key -> new XdsSubscription(name, feeds, this::changed));
            if (watch.types.add(type)) {
                added = true;
                if (type == ResourceType.ASSIGNMENT) {
                    unsentAssignments.add(watch);
                } else {
                    unsentLists.add(type);
                }
            }
        }
        return added;
    }

    private boolean setWildcard(ResourceType type, boolean wanted) {
        boolean changed = wanted ? wildcards.add(type) : wildcards.remove(type);
        if (changed && wanted) {
            unsentLists.add(type);
        }
        if (changed && type == ResourceType.CLUSTER) {
            readable = null;
            sentClusters = Map.of();
            if (wanted) {
                feeds.directory.add(directoryListener);
            } else {
                feeds.directory.remove(directoryListener);
            }
        }
        return changed && wanted;
    }

    private @Nullable Map<String, Listed> listed() {
        return wildcards.contains(ResourceType.CLUSTER) ? feeds.directory.services() : null;
    }

    private void reserve() {
        Map<String, Listed> listed = listed();
        int clusters = listed == null ? 0 : listed.size();
        XdsRequests.requireFewNames(clusters);
        long bytes = watchBytes + (long) clusters * CLUSTER_BYTES;
        xds.reserve(bytes - reservedBytes);
        reservedBytes = bytes;
    }

    private void directoryChanged() {
        if (state == State.CLOSED) {
            return;
        }
        orRefuse(() -> {
            reserve();
            checkPermissions();
        });
    }

    private void orRefuse(Runnable task) {
        try {
            task.run();
        } catch (RefusedException e) {
            LOG.warn("xds: ended the stream of client {}: {}", client, e.getMessage());
            call.close(e.status());
        }
    }

    /** Decides which names the client gets. The earlier decisions hold while the store does not respond. */
    private void checkPermissions() {
        if (check != Check.NONE || state == State.CLOSED) {
            check = Check.OUTDATED;
            return;
        }
        check = Check.RUNNING;
        context.owner().cancelTimer(recheckTimer);
        List<XdsSubscription> asked = List.copyOf(watches.values());
        Map<String, Listed> listed = listed();
        Collection<Listed> clusters = listed == null ? List.of() : listed.values();
        Supplier<Collection<String>> services = () -> {
            Stream<Target> targets = asked.stream().flatMap(watch -> watch.candidates.stream());
            return Stream.concat(targets.map(Target::service), clusters.stream().map(Listed::service))
                    .toList();
        };
        scope.select(services).onComplete(result -> endCheck(asked, listed, result));
    }

    private void endCheck(
            List<XdsSubscription> asked, @Nullable Map<String, Listed> listed, AsyncResult<Predicate<String>> result) {
        Check ended = check;
        check = Check.NONE;
        if (state == State.CLOSED) {
            return;
        }
        if (result.succeeded()) {
            if (state == State.UNIDENTIFIED && scope.isOpen()) {
                scope.recheck(scope::coversAll, this::revoke);
            }
            becomeIdleFrom(State.UNIDENTIFIED);
            orRefuse(() -> permit(asked, listed, result.result()));
        } else if (result.cause() instanceof RejectedException refusal
                && (refusal.status() != 503 || state == State.UNIDENTIFIED)) {
            int code = switch (refusal.status()) {
                case 401 -> GrpcStatus.UNAUTHENTICATED;
                case 403 -> GrpcStatus.PERMISSION_DENIED;
                default -> GrpcStatus.UNAVAILABLE;
            };
            call.close(new GrpcStatus(code, String.valueOf(refusal.getMessage())));
            return;
        }
        if (ended == Check.OUTDATED) {
            checkPermissions();
        } else if (!scope.isOpen() || lacksSubsets) {
            recheckTimer = context.owner().setTimer(RECHECK_MS, id -> checkPermissions());
        }
    }

    private void revoke() {
        call.close(new GrpcStatus(
                GrpcStatus.UNAUTHENTICATED,
                "authentication is enabled: connect again with a valid token or a certificate"));
    }

    private void becomeIdleFrom(State expected) {
        state = state == expected ? State.IDLE : state;
    }

    private void permit(List<XdsSubscription> asked, @Nullable Map<String, Listed> listed, Predicate<String> allowed) {
        lacksSubsets = false;
        for (XdsSubscription watch : asked) {
            // The list has decided what its names mean. Each other candidate would cost a sidecar a request to the
            // store.
            Listed cluster = listed == null ? null : listed.get(watch.name);
            Predicate<String> followed =
                    cluster != null && allowed.test(cluster.service()) ? cluster.service()::equals : allowed;
            permit(watch, target -> followed.test(target.service()));
        }
        if (listed != null && wildcards.contains(ResourceType.CLUSTER)) {
            Map<String, Listed> some = listed;
            if (!listed.values().stream().map(Listed::service).allMatch(allowed)) {
                some = new TreeMap<>(listed);
                some.values().removeIf(cluster -> !allowed.test(cluster.service()));
            }
            if (!some.equals(readable)) {
                unsentLists.add(ResourceType.CLUSTER);
            }
            readable = some;
        }
        sendLater();
    }

    private void permit(XdsSubscription watch, Predicate<Target> allowed) {
        try {
            if (watch.setPermitted(allowed) && watch.isDenied()) {
                scope.noteDenial(
                        watch.candidates.get(watch.candidates.size() - 1).service());
            }
        } catch (Targets.LimitException e) {
            if (!wildcards.contains(ResourceType.CLUSTER)) {
                throw new RefusedException(GrpcStatus.RESOURCE_EXHAUSTED, String.valueOf(e.getMessage()));
            }
            // The client has not chosen its subsets, so it must not lose the services over them.
            lacksSubsets = true;
            if (watch.setPermitted(allowed.and(watch.candidates.get(0)::equals))) {
                LOG.warn("xds: client {} gets no subset for {}: {}", client, text(watch.name), e.getMessage());
            }
        }
    }

    private void beginResuming() {
        if (resumption == Resumption.NONE) {
            resumption = Resumption.LASTING;
            resumeTimer = context.owner().setTimer(xds.resumeMs(), id -> endResuming());
        }
    }

    /** An agent that has just started may lack its own services, and one without a quorum any others. */
    private void endResuming() {
        if (xds.isOutdated()) {
            resumeTimer = context.owner().setTimer(RECHECK_MS, id -> endResuming());
            return;
        }
        resumption = Resumption.ENDED;
        watches.values().stream().filter(watch -> !watch.hadEndpoints).forEach(this::changed);
        sendLater();
    }

    private void changed(XdsSubscription watch) {
        if (watch.types.contains(ResourceType.LISTENER) && !watch.parts(zone).equals(watch.sentParts)) {
            unsentLists.add(ResourceType.LISTENER);
        }
        if (watch.types.contains(ResourceType.ASSIGNMENT)) {
            unsentAssignments.add(watch);
        }
        if (watch.types.contains(ResourceType.CLUSTER) && !watch.traits().equals(watch.sentTraits)) {
            unsentLists.add(ResourceType.CLUSTER);
        }
        if (sentClusters.containsKey(watch.name) && ejectionPercent(watch) != watch.sentEjectionPercent) {
            unsentLists.add(ResourceType.CLUSTER);
        }
        sendLater();
    }

    /** Envoy asks for the endpoints of a cluster only after it has the cluster, so one with a standby is sent twice. */
    private int ejectionPercent(@Nullable XdsSubscription watch) {
        return watch == null || resilience == Resilience.OFF
                ? Resilience.MAX_EJECTION_PERCENT
                : watch.ejectionPercent();
    }

    /** Changes that are delivered together share a response. */
    private void sendLater() {
        if (state == State.IDLE && (!unsentAssignments.isEmpty() || !unsentLists.isEmpty())) {
            state = State.SENDING;
            context.runOnContext(task -> call.onWritable(this::send));
        }
    }

    /** Sends one response. Clusters precede their assignments, which Envoy waits for after each change of a cluster. */
    private void send() {
        becomeIdleFrom(State.SENDING);
        if (scope.isOutdated()) {
            revoke();
        } else if (state == State.IDLE
                && (sendList(ResourceType.CLUSTER) || sendList(ResourceType.LISTENER) || sendAssignments())) {
            sendLater();
        }
    }

    private boolean sendList(ResourceType type) {
        if (!unsentLists.contains(type)) {
            return false;
        }
        List<XdsSubscription> byName = watches.values().stream()
                .filter(watch -> watch.types.contains(type))
                .toList();
        boolean known = !wildcards.contains(type)
                ? byName.stream().anyMatch(XdsSubscription::isKnown)
                : type == ResourceType.LISTENER || (readable != null && resumption != Resumption.LASTING);
        if (known) {
            unsentLists.remove(type);
            Stream<Any> listeners = byName.stream().map(this::listener);
            respond(type, type == ResourceType.CLUSTER ? clusters(byName) : listeners.toList());
        }
        return known;
    }

    private Any listener(XdsSubscription watch) {
        watch.sentParts = watch.parts(zone);
        return Resources.listener(watch.name, watch.sentParts);
    }

    private List<Any> clusters(List<XdsSubscription> byName) {
        Map<String, Listed> all = Objects.requireNonNullElse(readable, Map.of());
        List<Any> clusters = new ArrayList<>();
        all.forEach((name, listed) -> {
            XdsSubscription watch = watches.get(name);
            int percent = ejectionPercent(watch);
            clusters.add(Resources.listedCluster(name, listed.protocol(), resilience, percent));
            if (watch != null && (!listed.equals(sentClusters.get(name)) || percent != watch.sentEjectionPercent)) {
                watch.sentEjectionPercent = percent;
                unsentAssignments.add(watch);
            }
        });
        sentClusters = all;
        // The outlier detection of gRPC-Java 1.82 can throw a NullPointerException for a call while its endpoint
        // leaves the list. That call never ends, not even at its deadline.
        boolean canEject = !userAgent.equals("gRPC Java");
        for (XdsSubscription watch : byName) {
            watch.sentTraits = watch.traits();
            if (!all.containsKey(watch.name)) {
                clusters.add(
                        Resources.namedCluster(watch.name, watch.sentTraits, canEject ? resilience : Resilience.OFF));
            }
        }
        return clusters;
    }

    /** An Envoy that does not ask for clusters has static ones. */
    private Assignments.Standby standby() {
        if (resilience == Resilience.OFF) {
            return Assignments.Standby.NONE;
        }
        boolean isStatic = userAgent.equals("envoy") && !wildcards.contains(ResourceType.CLUSTER);
        return isStatic ? Assignments.Standby.FOR_STATIC_CLUSTER : Assignments.Standby.WHOLE;
    }

    /** An assignment that is held back returns with its next change. */
    private boolean sendAssignments() {
        List<Any> batch = new ArrayList<>();
        int bytes = 0;
        for (Iterator<XdsSubscription> unsent = unsentAssignments.iterator();
                unsent.hasNext() && bytes < MAX_BATCH_BYTES; ) {
            XdsSubscription watch = unsent.next();
            unsent.remove();
            if (watch.types.contains(ResourceType.ASSIGNMENT) && watch.isKnown()) {
                ByteString localities =
                        watch.localities(new Assignments.Audience(zone, standby(), Parts.partOf(watch.name)));
                watch.hadEndpoints |= !localities.isEmpty();
                if (watch.hadEndpoints || resumption != Resumption.LASTING) {
                    Any assignment = Resources.assignment(watch.name, localities);
                    batch.add(assignment);
                    bytes += assignment.getSerializedSize();
                }
            }
        }
        if (!batch.isEmpty()) {
            respond(ResourceType.ASSIGNMENT, batch);
        }
        return !batch.isEmpty();
    }

    private void respond(ResourceType type, List<Any> resources) {
        String number = Long.toString(++responses);
        xds.responded();
        int count = resources.size();
        LOG.debug("xds: stream {}: response for {} with {} resources, nonce '{}'", streamId, type, count, number);
        call.send(DiscoveryResponse.newBuilder()
                .setVersionInfo(number)
                .setNonce(number)
                .setTypeUrl(type.url())
                .addAllResources(resources)
                .build()
                .toByteArray());
    }

    /** The client still gets changes, so that a tool can send one request and read. */
    @Override
    public void halfClosed() {}

    @Override
    public void closed(GrpcStatus status) {
        state = State.CLOSED;
        context.owner().cancelTimer(recheckTimer);
        context.owner().cancelTimer(resumeTimer);
        watches.values().forEach(XdsSubscription::close);
        feeds.directory.remove(directoryListener);
        xds.ended(reservedBytes);
    }
}
