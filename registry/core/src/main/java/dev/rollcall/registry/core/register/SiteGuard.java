package dev.rollcall.registry.core.register;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses registrations while the cluster has a name other than the datacenter that this agent was given. It reads the name
 * itself, because the table may be stale or still loading. The public methods are thread-safe.
 */
public final class SiteGuard {
    private static final Logger LOG = LoggerFactory.getLogger(SiteGuard.class);
    private static final long RETRY_MS = 3_000;

    private final EventLoop loop;
    private final Sites sites;
    private final Runnable onChange;
    private volatile String datacenter = "";
    private volatile @Nullable TimedStore store;
    private volatile @Nullable String refusal;
    private Future<String> name = Future.failedFuture("not read yet");

    SiteGuard(EventLoop loop, Sites sites, Runnable onChange) {
        this.loop = loop;
        this.sites = sites;
        this.onChange = onChange;
    }

    /** Has to precede the start of the registry. Without it, nothing is read or refused. */
    public void expect(String given, KeyValue reader) {
        datacenter = given;
        store = new TimedStore(loop, reader);
        sites.onChange(() -> loop.run(() -> name.onComplete(read -> review())));
    }

    /** Gives a cluster without a name the datacenter of this agent, which has to be a voter. Repeats a write that fails. */
    public void nameCluster(KeyValue writer) {
        loop.run(() -> {
            if (sites.directory().name().isEmpty() && SiteDirectory.isAllowedName(datacenter)) {
                List<KeyValue.Op> puts = List.of(
                        new KeyValue.Put(SiteDirectory.NAME_KEY, datacenter, 0),
                        new KeyValue.Put(SiteDirectory.IN_USE_KEY, "true", 0));
                new TimedStore(loop, writer)
                        .txn(List.of(new KeyValue.Compare(SiteDirectory.NAME_KEY, 0)), puts)
                        .onFailure(cause -> loop.after(RETRY_MS, () -> nameCluster(writer)));
            }
        });
    }

    /** Returns the datacenter that this agent was given; empty for none. */
    public String datacenter() {
        return datacenter;
    }

    /** Returns why this agent registers nothing; null if no reason is known. */
    public @Nullable String refusal() {
        return refusal;
    }

    /** Fails with {@link RegistrationRefusedException}, or if the store does not tell the name. */
    public Future<?> admit(String subject) {
        return loop.call(() -> decided().compose(known -> unlessRefused(subject)));
    }

    Future<Void> unlessRefused(String subject) {
        String reason = refusal;
        return reason == null
                ? Future.succeededFuture()
                : Future.failedFuture(new RegistrationRefusedException(subject, reason, true));
    }

    /** Completes when {@link #refusal} is current. If the name cannot be read for lack of a permission, the table decides. */
    Future<String> decided() {
        TimedStore reader = store;
        if (reader != null && name.failed()) {
            name = reader.find(SiteDirectory.NAME_KEY)
                    .map(found -> found.map(KeyValue.Pair::value).orElse(""))
                    .recover(cause -> cause instanceof KeyValueException error && error.isDenied()
                            ? Future.succeededFuture(sites.directory().name())
                            : Future.failedFuture(cause))
                    .map(this::apply);
        }
        return reader == null ? Future.succeededFuture("") : name;
    }

    private void review() {
        if (name.isComplete() && !sites.directory().name().equals(name.result())) {
            name = Future.failedFuture("outdated");
            // After a failure, the registrations repeat the read.
            decided().onComplete(read -> onChange.run());
        }
    }

    private String apply(String site) {
        String reason = "this agent has --datacenter " + datacenter + ", but its cluster is the site " + site
                + ", so it registers nothing: correct --join or --datacenter, or rename the cluster with 'rollcall site name'";
        boolean refuses = SiteDirectory.isName(site) && !site.equals(datacenter);
        if (refuses && !reason.equals(refusal)) {
            LOG.error("{}", reason);
        }
        refusal = refuses ? reason : null;
        return site;
    }
}
