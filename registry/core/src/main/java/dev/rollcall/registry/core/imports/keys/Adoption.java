package dev.rollcall.registry.core.imports.keys;

import dev.rollcall.registry.core.imports.Importer;
import dev.rollcall.registry.core.imports.keys.FollowedPrefixes.Entry;
import dev.rollcall.registry.core.imports.keys.FollowedPrefixes.Prefix;
import dev.rollcall.registry.core.register.InstanceRequest;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The source of the importer of adopted keys. A process is one instance, however often it is registered: an instance of another owner
 * stands for the keys with its address, and the oldest key for the others. Confined to its loop.
 */
final class Adoption implements Importer.Source, FollowedPrefixes.Listener {
    static final String NAME = AgentIdentity.ADOPTED.id();

    /** For so long, the instances outlast a recorder that does not know of rules. */
    private static final Duration EXPIRY = Duration.ofHours(1);

    private final FrameworkKeys.Options options;
    private final FollowedPrefixes prefixes;
    private final Importer importer;
    private final AdoptedChecks checks;
    private final Map<KeyRule, Prefix> rules = new LinkedHashMap<>();
    private final Map<String, NavigableSet<Claim>> claims = new HashMap<>();

    /** Why services are not written. */
    private final NavigableMap<String, String> problems = new TreeMap<>();

    private RegisteredAddresses others = new RegisteredAddresses(0);
    private boolean guarded;

    /** A key with an instance. The older one comes first. */
    private record Claim(Prefix prefix, Entry entry, ServiceInstance instance) {
        static final Comparator<Claim> ORDER = Comparator.comparingLong((Claim one) -> one.entry.createRevision())
                .thenComparing(one -> one.entry.key())
                .thenComparing(one -> one.prefix.rule.prefix());
    }

    Adoption(EventLoop loop, KeyValue store, FollowedPrefixes prefixes, FrameworkKeys.Options options) {
        this.options = options;
        this.prefixes = prefixes;
        this.importer = new Importer(loop, store, new Importer.Options(NAME, options.agent(), EXPIRY), this);
        this.checks = new AdoptedChecks(loop, options.newProbes().apply(loop), importer::changed);
        this.guarded = options.hasUsers().getAsBoolean();
        importer.start();
    }

    void define(List<KeyRule> wanted) {
        Set<KeyRule> kept = Set.copyOf(wanted);
        for (KeyRule rule : List.copyOf(rules.keySet())) {
            if (!kept.contains(rule)) {
                Objects.requireNonNull(rules.remove(rule)).close();
            }
        }
        wanted.forEach(rule -> rules.computeIfAbsent(rule, added -> prefixes.open(added, this)));
        importer.listed();
    }

    /** Applies a change of authentication. */
    void review() {
        if (guarded != options.hasUsers().getAsBoolean()) {
            guarded = !guarded;
            importer.listed();
        }
    }

    Collection<Prefix> prefixes() {
        return rules.values();
    }

    boolean hasCaughtUp() {
        return importer.hasCaughtUp()
                && rules.values().stream()
                        .allMatch(one -> one.isListed() || !one.problem().isEmpty());
    }

    boolean isEmpty() {
        return importer.instances() == 0;
    }

    /** Returns why instances are not written; empty if all are. */
    String problem() {
        String ofImporter = importer.problem();
        if (!ofImporter.isEmpty() && !ofImporter.equals(Importer.NO_LIST)) {
            return ofImporter;
        }
        Map.Entry<String, String> first = problems.firstEntry();
        return first == null ? "" : "cannot write the instances of " + first.getKey() + ": " + first.getValue();
    }

    /** Leaves the instances in the store. */
    Future<Void> close() {
        Future<Void> closed = importer.close();
        rules.values().forEach(Prefix::close);
        checks.clear();
        return closed;
    }

    @Override
    public void changed(Prefix prefix, @Nullable Entry before, @Nullable Entry after) {
        ServiceInstance ended = before == null ? null : before.instance();
        if (before != null && ended != null) {
            Objects.requireNonNull(claims.get(ended.service())).remove(new Claim(prefix, before, ended));
            claims.remove(ended.service(), Set.of());
            importer.changed(ended.service());
        }
        ServiceInstance added = after == null ? null : after.instance();
        if (after != null && added != null) {
            claims.computeIfAbsent(added.service(), first -> new TreeSet<>(Claim.ORDER))
                    .add(new Claim(prefix, after, added));
            importer.changed(added.service());
        }
    }

    @Override
    public void listed(Prefix prefix) {
        if (rules.values().stream()
                .allMatch(one -> one.isListed() || !one.problem().isEmpty())) {
            importer.listed();
        } else {
            prefix.entries.values().forEach(entry -> changed(prefix, null, entry));
        }
    }

    /** A rule whose prefix is not listed yet keeps its stored instances. */
    @Override
    public boolean isCurrent() {
        return true;
    }

    @Override
    public String identity() {
        return NAME;
    }

    @Override
    public Set<String> services() {
        return claims.keySet();
    }

    @Override
    public Collection<ServiceInstance> instancesOf(String service, Stream<ServiceInstance> stored) {
        Map<String, ServiceInstance> records = stored.collect(Collectors.toMap(ServiceInstance::id, one -> one));
        List<Claim> listed = claims.getOrDefault(service, Collections.emptyNavigableSet()).stream()
                .filter(claim -> claim.prefix().isListed())
                .toList();
        Map<String, String> registered = others.of(service);
        Predicate<Prefix> mayRegister = listed.isEmpty() ? any -> false : permitted(listed.get(0), registered);
        Map<String, Claim> chosen = new LinkedHashMap<>();
        for (Claim claim : listed) {
            String reason = mayRegister.test(claim.prefix())
                    ? twinOf(claim.instance(), registered)
                    : "the service " + claim.instance().registeredName()
                            + " has another source, and the rule does not name it: add it to --services";
            if (reason.isEmpty()) {
                claim.prefix().skipped.remove(claim.entry().key());
                chosen.putIfAbsent(claim.instance().id(), claim);
            } else {
                claim.prefix().skipped.put(claim.entry().key(), reason);
            }
        }
        Map<String, ServiceInstance> wanted = withChecks(service, chosen, records);
        List<String> unlisted = rules.values().stream()
                .filter(one -> !one.isListed())
                .map(one -> one.rule.prefix())
                .toList();
        if (!unlisted.isEmpty()) {
            records.values().stream()
                    .filter(one -> unlisted.stream().anyMatch(KeyFormat.sourceOf(one)::startsWith))
                    .forEach(one -> wanted.putIfAbsent(one.id(), one));
        }
        return wanted.values();
    }

    /** With users, a rule that names no service gets only a name that has no other source, because it could take another team's traffic. */
    private Predicate<Prefix> permitted(Claim oldest, Map<String, String> registered) {
        if (!guarded) {
            return any -> true;
        }
        String name = oldest.instance().registeredName();
        boolean free = registered.isEmpty() && rules.keySet().stream().noneMatch(rule -> rule.names(name));
        return prefix -> !prefix.rule.isOpen() || (free && prefix.equals(oldest.prefix()));
    }

    private static String twinOf(ServiceInstance instance, Map<String, String> registered) {
        return registered.isEmpty()
                ? ""
                : instance.hostPorts()
                        .filter(registered::containsKey)
                        .findFirst()
                        .map(address -> "its process is listed already, as " + instance.registeredName() + "/"
                                + registered.get(address))
                        .orElse("");
    }

    private Map<String, ServiceInstance> withChecks(
            String service, Map<String, Claim> chosen, Map<String, ServiceInstance> records) {
        checks.retain(
                service,
                chosen.values().stream()
                        .filter(claim -> !claim.prefix().rule.check().isEmpty())
                        .map(claim -> claim.instance().id())
                        .collect(Collectors.toSet()));
        Map<String, ServiceInstance> instances = new LinkedHashMap<>();
        chosen.forEach((id, claim) -> {
            KeyRule rule = claim.prefix().rule;
            instances.put(
                    id,
                    rule.check().isEmpty() ? claim.instance() : checks.apply(rule, claim.instance(), records.get(id)));
        });
        return instances;
    }

    @Override
    public void written(String service, String problem) {
        problems.compute(service, (same, earlier) -> problem.isEmpty() ? null : problem);
    }

    @Override
    public void electionChanged() {
        if (!importer.isActive()) {
            checks.clear();
        }
    }

    @Override
    public InstanceRequest accept(ServiceInstance instance, InstanceRequest request) {
        return request.accept(checks.views(instance), options.drainDelayMs());
    }

    @Override
    public KeyMirror.Load others() {
        RegisteredAddresses next = new RegisteredAddresses(options.maxBytes() / 8);
        return new KeyMirror.Load() {
            @Override
            public void add(List<Change> changes) {
                for (Change change : changes) {
                    String service = next.apply(change);
                    if (service != null && claims.containsKey(service)) {
                        importer.changed(service);
                    }
                }
            }

            @Override
            public void complete(long revision) {
                others = next;
            }
        };
    }
}
