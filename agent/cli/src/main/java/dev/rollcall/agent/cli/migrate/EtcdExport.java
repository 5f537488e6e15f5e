package dev.rollcall.agent.cli.migrate;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseTimeToLiveResponse;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Copies the keys of one revision, the leases, the roles and the users into an empty etcd, and compares both stores. */
public final class EtcdExport {
    /** Agents change these keys without a client, and write them again in another store. */
    private static final List<ByteString> OF_AGENTS = Stream.of(
                    "rollcall-voters/",
                    "rollcall/agents/",
                    "rollcall/critical/",
                    "rollcall/endpoints/",
                    "rollcall/history",
                    "rollcall/imports/",
                    "rollcall/instances",
                    SiteLink.REPORTS,
                    "rollcall/sites/")
            .map(ByteString::copyFromUtf8)
            .toList();

    /**
     * What was copied.
     *
     * @param revision of the source, at which the keys were read
     * @param firstRevision of the target before the copy
     * @param expiredKeys keys that are not in the target because their lease has ended
     * @param created users that did not exist in the target
     * @param authMissing whether authentication is enabled in the source only
     * @param tokens long-lived tokens of the source
     * @param laterWrite what a client has changed in the source during the copy; null for nothing
     */
    public record Result(
            long revision,
            long firstRevision,
            long keys,
            long expiredKeys,
            int leases,
            int roles,
            int users,
            Set<String> created,
            boolean authMissing,
            int tokens,
            @Nullable String laterWrite) {}

    private final EtcdStore source;
    private final EtcdStore target;
    private final boolean wholeTtl;
    private final Messages messages;
    private final Set<Long> granted = ConcurrentHashMap.newKeySet();
    private long revision;
    private long written;
    private long verified;
    private long expired;
    private long changed;
    private String firstChanged = "";

    /** @param wholeTtl whether a lease gets its granted TTL instead of its remaining time */
    public EtcdExport(EtcdStore source, EtcdStore target, boolean wholeTtl, Messages messages) {
        this.source = source;
        this.target = target;
        this.wholeTtl = wholeTtl;
        this.messages = messages;
    }

    /**
     * Copies everything.
     *
     * @param passwordOf returns the password that a user gets; called before the first write
     * @throws CopyException if the target is not empty, or the copy fails
     */
    public Result run(UnaryOperator<String> passwordOf) {
        RangeResponse from = source.count();
        RangeResponse to = target.count();
        revision = from.getHeader().getRevision();
        AuthCopy existing = new AuthCopy(target);
        int leases = target.leases().size();
        if (to.getCount() > 0 || leases > 0 || !existing.hasOnlyRoot()) {
            boolean same = from.getHeader().getClusterId() == to.getHeader().getClusterId();
            throw new CopyException(target + " is not empty (keys " + to.getCount() + ", leases " + leases + ", users "
                    + existing.users.size() + ", roles " + existing.roles.size() + "): "
                    + (same
                            ? "it has the cluster id of the source, so check --endpoints and --to"
                            : "start etcd with an empty data directory"));
        }
        AuthCopy auth = new AuthCopy(source);
        boolean authMissing = AuthCopy.isEnabled(source) && !AuthCopy.isEnabled(target);
        int tokens = AuthCopy.tokens(source);
        Map<String, String> passwords = new TreeMap<>();
        auth.users.keySet().stream()
                .filter(user -> !existing.users.containsKey(user))
                .forEach(user -> passwords.put(user, passwordOf.apply(user)));
        try (Workers workers = new Workers()) {
            auth.writeTo(target, passwords);
            copyKeys(workers);
            verify();
            return new Result(
                    revision,
                    to.getHeader().getRevision(),
                    verified,
                    expired,
                    granted.size(),
                    auth.roles.size(),
                    auth.users.size(),
                    passwords.keySet(),
                    authMissing,
                    tokens,
                    auth.isSameAs(new AuthCopy(source)) ? laterWrite() : "users or roles");
        } catch (CopyException e) {
            throw new CopyException(e.getMessage() + "; the copy is incomplete: repeat it into an empty etcd");
        }
    }

    /** Leases and their keys come last, because the time of a lease runs from its grant. */
    private void copyKeys(Workers workers) {
        PutBatch batch = new PutBatch(target, workers);
        RangeRequest.Builder leased = RangeRequest.newBuilder();
        KeyCursor all = new KeyCursor(source, KeyCursor.ALL, revision);
        for (KeyValue key = all.next(); key != null; key = all.next()) {
            if (key.getLease() == 0) {
                batch.add(key);
                messages.progress("keys copied", ++written);
            } else {
                leased.setKey(leased.getKey().isEmpty() ? key.getKey() : leased.getKey())
                        .setRangeEnd(KeyRange.after(key.getKey()));
            }
        }
        batch.flush();
        for (long id : source.leases()) {
            workers.submit(() -> copyLease(id));
            messages.progress("leases copied", granted.size());
        }
        workers.await();
        if (!leased.getKey().isEmpty()) {
            KeyCursor rest = new KeyCursor(source, leased.build(), revision);
            for (KeyValue key = rest.next(); key != null; key = rest.next()) {
                if (granted.contains(key.getLease())) {
                    batch.add(key);
                    messages.progress("keys copied", ++written);
                }
            }
            batch.flush();
        }
    }

    private void copyLease(long id) {
        LeaseTimeToLiveResponse lease = source.lease(id);
        if (lease != null) {
            long ttl = wholeTtl ? lease.getGrantedTTL() : Math.max(1, lease.getTTL());
            var grant = LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl);
            target.change(EtcdError.LEASE_EXISTS, EtcdMethod.LEASE_GRANT, grant.build());
            granted.add(id);
        }
    }

    private void verify() {
        KeyCursor copies =
                new KeyCursor(target, KeyCursor.ALL, target.count().getHeader().getRevision());
        Set<Long> alive = new HashSet<>(target.leases());
        KeyCursor.join(new KeyCursor(source, KeyCursor.ALL, revision), copies, (key, copy) -> {
            if (key != null && copy == null && key.getLease() != 0 && !alive.contains(key.getLease())) {
                expired++;
            } else if (key != null
                    && copy != null
                    && key.getValue().equals(copy.getValue())
                    && key.getLease() == copy.getLease()) {
                messages.progress("keys verified", ++verified);
            } else {
                throw new CopyException("the key '" + either(key, copy).toStringUtf8() + "' differs in " + target
                        + ": stop the clients that write to it");
            }
        });
    }

    /** Describes the keys that have changed in the source since the revision, other than by the end of a lease. */
    private @Nullable String laterWrite() {
        long now = source.count().getHeader().getRevision();
        if (now == revision) {
            return null;
        }
        Set<Long> alive = new HashSet<>(source.leases());
        RangeRequest names = KeyCursor.ALL.toBuilder().setKeysOnly(true).build();
        KeyCursor.join(new KeyCursor(source, names, revision), new KeyCursor(source, names, now), (before, after) -> {
            ByteString key = either(before, after);
            boolean same = after != null && after.getModRevision() <= revision;
            if (!same
                    && (OF_AGENTS.stream().noneMatch(key::startsWith) || isSetting(key.toStringUtf8()))
                    && !(before != null && after == null && hasEnded(before, alive))
                    && changed++ == 0) {
                firstChanged = key.toStringUtf8();
            }
        });
        return changed == 0 ? null : "'" + firstChanged + "'" + (changed == 1 ? "" : " and " + (changed - 1) + " more");
    }

    /** Whether an operator writes this key, although it lies among those {@link #OF_AGENTS}. */
    private static boolean isSetting(String key) {
        return ServiceRules.serviceOf(key) != null
                || key.startsWith(SiteLink.DEFINITIONS)
                || List.of(SiteDirectory.NAME_KEY, SiteDirectory.DEFAULTS_KEY).contains(key);
    }

    private boolean hasEnded(KeyValue key, Set<Long> alive) {
        RangeRequest get = KeyRange.key(key.getKey()).request().build();
        // etcd 3.7 omits the lease with the value.
        KeyValue whole = key.getLease() == 0 ? new KeyCursor(source, get, revision).next() : key;
        return whole != null && whole.getLease() != 0 && !alive.contains(whole.getLease());
    }

    private static ByteString either(@Nullable KeyValue first, @Nullable KeyValue second) {
        return (first != null ? first : Objects.requireNonNull(second)).getKey();
    }
}
