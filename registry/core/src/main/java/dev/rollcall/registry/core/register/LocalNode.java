package dev.rollcall.registry.core.register;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.checks.CheckView;
import dev.rollcall.registry.core.checks.HealthChecks;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.NodeState;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host of this agent: its metadata, and checks that count for all its instances. The public methods are thread-safe; the
 * others are confined to the loop.
 */
public final class LocalNode {
    private static final Logger LOG = LoggerFactory.getLogger(LocalNode.class);

    /** A report that only renews a TTL replaces the whole file, so it is saved with this delay. */
    private static final long RENEWAL_MS = 1_000;

    private final EventLoop loop;
    private final AgentUser user;
    private final Registrations registrations;
    private final Supplier<Future<Void>> save;
    private final HealthChecks checks;
    private Map<String, CheckDefinition> registered = Map.of();
    private NodeSettings settings = NodeSettings.NONE;
    private SavedNode earlier = SavedNode.NONE;
    private boolean started;
    private boolean stopped;
    private boolean saveDue;
    private volatile NodeState state = NodeState.NONE;
    private volatile Runnable listener = () -> {};

    /** @param save writes the result of {@link #saved} */
    LocalNode(OwnedInstance.Shared shared, Registrations registrations, Supplier<Future<Void>> save) {
        this.loop = shared.loop();
        this.user = shared.user();
        this.registrations = registrations;
        this.save = save;
        this.checks = new HealthChecks(loop, shared.probes(), this::publish);
    }

    /** Returns the state that other agents get. */
    public NodeState state() {
        return state;
    }

    /** Sets the listener of changes of {@link #state}. */
    public void onChange(Runnable changed) {
        listener = changed;
    }

    /** Returns the checks with their current outputs. */
    public Future<List<CheckView>> checks() {
        return loop.call(() -> Future.succeededFuture(checks.views()));
    }

    /** Replaces the settings, and registered checks with the id of one of theirs. Fails if there are too many checks. */
    public Future<Void> configure(NodeSettings changed) {
        return loop.call(() -> {
            Map<String, CheckDefinition> kept = new LinkedHashMap<>(registered);
            changed.checks().forEach(check -> kept.remove(check.id()));
            define(changed, kept);
            return Future.succeededFuture();
        });
    }

    /** Adds a check, or replaces the one with the same id. Completes when that is saved. */
    public Future<Void> addCheck(CheckDefinition check) {
        return loop.call(() -> {
            register(check);
            return save.get();
        });
    }

    private void register(CheckDefinition check) {
        requireNotConfigured(check.id());
        registrations.requireAllowed(List.of(check));
        Map<String, CheckDefinition> changed = new LinkedHashMap<>(registered);
        changed.put(check.id(), check);
        define(settings, changed);
    }

    /** Removes a check, if there is one with this id. Completes when that is saved. */
    public Future<Void> removeCheck(String id) {
        return loop.call(() -> {
            requireNotConfigured(id);
            Map<String, CheckDefinition> changed = new LinkedHashMap<>(registered);
            changed.remove(id);
            define(settings, changed);
            return save.get();
        });
    }

    /** Sets the status of a TTL check, if there is one with this id; see {@link LocalChecks#report}. */
    public Future<Void> report(String id, Status status, String output) {
        return loop.call(() -> {
            NodeState before = state;
            checks.report(id, status, output);
            if (!before.equals(state)) {
                return saveOrWarn();
            }
            if (!saveDue) {
                saveDue = true;
                loop.after(RENEWAL_MS, this::saveRenewal);
            }
            return Future.succeededFuture();
        });
    }

    private void saveRenewal() {
        if (saveDue && !stopped) {
            var unused = saveOrWarn();
        }
    }

    private Future<Void> saveOrWarn() {
        saveDue = false;
        return save.get()
                .onFailure(e -> LOG.debug("the status of a check of this node is not saved: {}", e.getMessage()))
                .otherwiseEmpty();
    }

    private void requireNotConfigured(String id) {
        if (settings.checks().stream().anyMatch(check -> check.id().equals(id))) {
            throw new InvalidServiceException(
                    "check " + id + " is defined by a file of the agent: change it there, or use another id");
        }
    }

    private void define(NodeSettings changed, Map<String, CheckDefinition> added) {
        List<CheckDefinition> all = new ArrayList<>(changed.checks());
        all.addAll(added.values());
        List<CheckDefinition> valid = new NodeSettings("", Map.of(), all).checks();
        boolean reloaded = !settings.equals(changed);
        settings = changed;
        registered = added;
        if (started && !stopped) {
            checks.define(
                    "this node", valid, reloaded ? Set.of(Status.STARTING, Status.CRITICAL) : Set.of(Status.STARTING));
            publish();
        }
    }

    /** Keeps the state of an earlier run for {@link #start}. */
    void restore(SavedNode saved) {
        earlier = saved;
    }

    /** Gives the saved TTL checks their whole TTL, before {@link #start}. */
    void restartTtls(long nowMs) {
        earlier = new SavedNode(earlier.checks(), SavedServices.renewed(earlier.reported(), nowMs));
    }

    /** Starts the checks. It has to precede the start of the instances, whose first records would otherwise lack them. */
    void start() {
        started = true;
        define(settings, Map.of());
        for (CheckDefinition check : earlier.checks()) {
            try {
                register(registrations.restored("this node", check));
            } catch (InvalidServiceException refused) {
                String id = PlainText.escape(check.id());
                LOG.warn("the saved check {} of this node is dropped: {}", id, refused.getMessage());
            }
        }
        checks.resume(earlier.reported());
        checks.start();
        publish();
    }

    /** Stops the checks. Completes when their state is saved. */
    Future<Void> stop() {
        stopped = true;
        checks.stop();
        return saveDue ? saveOrWarn() : Future.succeededFuture();
    }

    SavedNode saved() {
        return started ? new SavedNode(List.copyOf(registered.values()), checks.reported()) : earlier;
    }

    /** Passes on the current state, also after a change of the maintenance mode or of the user of this agent. */
    void publish() {
        List<NodeState.Check> all = new ArrayList<>(checks.ofNode(!user.exists()));
        String maintenance = registrations.agentMaintenance();
        if (maintenance != null) {
            String reason = PlainText.escape(maintenance);
            all.add(new NodeState.Check(
                    NodeState.MAINTENANCE, "Node Maintenance Mode", "maintenance", Status.CRITICAL, reason, ""));
        }
        NodeState before = state;
        state = new NodeState(settings.id(), settings.meta(), Map.of(), all);
        registrations.setNode(NodeHealth.of(state, checks.conclusive(), checks.failed()));
        if (!state.equals(before)) {
            listener.run();
        }
    }
}
