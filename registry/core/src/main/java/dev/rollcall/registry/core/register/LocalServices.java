package dev.rollcall.registry.core.register;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.core.register.InstanceModes.Drain;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.table.ClientUses;
import dev.rollcall.registry.core.table.ReadBarrier;
import dev.rollcall.registry.core.table.Sites;
import dev.rollcall.registry.core.table.TableReview;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers the local services and keeps them registered until {@link #stop}, across failures of the store. Services
 * come from the agent's configuration, and from the {@link #registrar} while it runs. Thread-safe; futures complete on the
 * caller's context.
 *
 * <p>Only the wiring of an agent names this class. Every other class gets the part that it uses: {@link #instances}, {@link
 * #registrar}, {@link #checks}, {@link #modes}, {@link #node}, {@link #site} or {@link #handover}.
 */
public final class LocalServices {
    private static final Logger LOG = LoggerFactory.getLogger(LocalServices.class);

    private final EventLoop loop;
    private final TableReview review;

    private final OwnedInstance.Shared shared;
    private final Registrations registrations;
    private volatile String note = "";
    private final LocalNode node;
    private final Handover handover;
    private final Namesakes namesakes;
    private final LocalSaves saves;
    private final LocalInstances instances;
    private final LocalModes modes;
    private final LocalRegistrar registrar;
    private final LocalChecks checks;

    /** Reads the services that an earlier run has saved, which blocks. */
    public LocalServices(
            EventLoop loop,
            KeyValue store,
            Function<EventLoop, Probes> newProbes,
            AgentIdentity agent,
            Sites sites,
            TableReview review,
            ReadBarrier barrier,
            LocalServicesOptions options) {
        this.loop = loop;
        this.review = review;
        long drainDelayMs = options.drainDelay().toMillis();
        this.shared = new OwnedInstance.Shared(
                loop,
                store,
                InstanceOrigin.AGENT,
                new SharedLease.Pool(loop, store),
                List::of,
                new WatchStarts(loop),
                new TxnBatches(loop, store),
                newProbes.apply(loop),
                review,
                agent,
                new HostAddresses(),
                new AgentUser(),
                new SiteGuard(loop, sites, () -> registrations().refreshStarted()),
                new Owner(drainDelayMs));
        this.registrations = new Registrations(shared, options.configured(), options.runtimeCommands());
        this.node = new LocalNode(shared, registrations, this::saveAll);
        this.handover = new Handover(shared, registrations);
        this.namesakes = new Namesakes(shared, registrations);
        this.saves = new LocalSaves(Optional.ofNullable(options.savedServices()).map(this::restore));
        this.instances = new LocalInstances(loop, registrations);
        this.modes = new LocalModes(loop, registrations, node, barrier, drainDelayMs, saves);
        this.registrar = new LocalRegistrar(loop, registrations, shared.site(), modes, saves);
        this.checks =
                new LocalChecks(loop, registrations, registrar, shared.probes().problems(), saves);
    }

    private Future<Void> saveAll() {
        return saves.saveAllIf(true);
    }

    /** Continues with what an earlier run has saved. */
    private SavedServicesFile restore(Path path) {
        var opened =
                new SavedServicesFile(loop, path, registrations, () -> registrations.saved(node.saved(), handover));
        SavedServices earlier = opened.read().startingAt(loop.currentTimeMillis());
        int expected = registrations.size() + earlier.services().size();
        registrations.restore(earlier);
        node.restore(earlier.node());
        earlier.handover().ifPresent(handover::restore);
        // After a crash, the file must not bring back what this start has replaced or used up.
        if (earlier.handover().isPresent() || registrations.size() < expected) {
            opened.changed();
        }
        return opened;
    }

    /**
     * Sets the user of this agent. While there is one, records name users, and omit the targets and outputs of checks.
     *
     * @param name empty while authentication is disabled
     */
    public void setAgentUser(String name) {
        loop.run(() -> {
            if (shared.user().set(name)) {
                node.publish();
                registrations.refreshStarted();
            }
        });
    }

    public void start() {
        loop.run(() -> {
            if (handover.isInherited()) {
                // The start of the store may have taken longer than a TTL, and no service could report meanwhile.
                node.restartTtls(loop.currentTimeMillis());
                registrations.all().forEach(one -> one.checks().restartTtls());
            }
            node.start();
            registrations.start();
            handover.complete();
            var unused = saves.save();
        });
    }

    public LocalInstances instances() {
        return instances;
    }

    public LocalRegistrar registrar() {
        return registrar;
    }

    public LocalChecks checks() {
        return checks;
    }

    public LocalModes modes() {
        return modes;
    }

    /** Returns what the checks of external services share with the local ones. */
    public ExternalRegistration.Factory external() {
        return new ExternalRegistration.Factory(shared);
    }

    /**
     * Creates the writer of this agent's record.
     *
     * @param expireUses removes the services from {@code uses} that are not used any more
     */
    public Presence newPresence(ClientUses uses, Supplier<Future<Void>> expireUses, Presence.Self self) {
        FleetCount fleet = new FleetCount(loop, shared.store(), review);
        return new Presence(shared, registrations, node, handover, fleet, uses, expireUses, self);
    }

    /** Returns the host of this agent. Its first settings have to be given before {@link #start}. */
    public LocalNode node() {
        return node;
    }

    public SiteGuard site() {
        return shared.site();
    }

    public Handover handover() {
        return handover;
    }

    /**
     * Sets the address of this host, which is used by all services without a configured address. An instance registered
     * with another address is replaced in one transaction.
     *
     * @param address host name or IP address; null while it is unknown, which suspends writes for these services
     * @param seenAs see {@link dev.rollcall.registry.model.ServiceAttributes#seenAs}
     */
    public void setHostAddress(@Nullable String address, String seenAs) {
        loop.run(() -> {
            shared.addresses().setSeenAs(seenAs);
            shared.addresses().setHost(address);
            registrations.refresh();
        });
    }

    /**
     * Replaces a configured address, because this host has lost it or got it back. Each affected instance is replaced
     * in one transaction.
     *
     * @param declared the address in the definitions
     * @param replacement the address that other hosts can use now; may be the configured one
     */
    public void replaceAddress(String declared, String replacement) {
        loop.run(() -> {
            shared.addresses().replace(declared, replacement);
            registrations.refresh();
        });
    }

    private final class Owner implements OwnedInstance.Owner {
        private final long drainDelayMs;

        Owner(long drainDelayMs) {
            this.drainDelayMs = drainDelayMs;
        }

        @Override
        public String note() {
            return note;
        }

        @Override
        public void overrule(ServiceInstance latest, boolean written) {
            review.overrule(latest, written);
        }

        @Override
        public void criticalTooLong(OwnedInstance registration) {
            if (registration.isConfigured()) {
                registration.withdraw();
            } else if (registrations.contains(registration)) {
                LOG.warn("{}: deregistered, because it has been critical for too long", registration.name());
                registrar
                        .deregister(registration, Drain.CRITICAL_TOO_LONG, "")
                        .onFailure(cause -> LOG.warn("{}: {}", registration.name(), cause.getMessage()));
            }
        }

        @Override
        public Future<Void> save(OwnedInstance registration) {
            saves.changed(registration, false);
            // Deferred, so that a registration and the status of its checks share one save.
            return Future.future(saved -> loop.run(() -> saves.save().onComplete(saved)));
        }

        @Override
        public void idChanged() {
            loop.run(registrations::refresh);
        }

        @Override
        public void conflictChanged() {
            registrations.changed();
        }

        @Override
        public void foundOwnName() {
            namesakes.lookSoon();
        }

        @Override
        public long drainDelayMs() {
            return drainDelayMs;
        }
    }

    /** Returns the registrations, which are confined to the loop of this object. */
    Registrations registrations() {
        return registrations;
    }

    /** Sets the reason that configured instances show while they pass. */
    public void setNote(String text) {
        note = PlainText.escape(text);
    }

    /**
     * Drains all registered instances, waits for the drain delay, and revokes all leases. After the announcement of a handover it
     * leaves the instances listed instead. Never fails.
     */
    public Future<Void> stop() {
        return loop.call(() -> drainOrHandOver()
                .otherwiseEmpty()
                .compose(ignored -> Future.join(
                        registrations.all().stream().map(OwnedInstance::stop).toList()))
                .eventually(node::stop)
                .andThen(stopped -> review.prober().close())
                .eventually(shared.probes()::close)
                .eventually(saves::close)
                .<Void>mapEmpty()
                .otherwiseEmpty());
    }

    private Future<?> drainOrHandOver() {
        if (handover.beginStop()) {
            return Future.join(handover.moveInstances(), saveAll());
        }
        Predicate<OwnedInstance> stored = one -> one.reconciler().isInStore();
        return modes.drainAndWait(registrations.all().stream().filter(stored).toList(), Drain.AGENT_STOPS, "");
    }
}
