package dev.rollcall.raft.sim;

import dev.rollcall.raft.codec.CodecException;
import dev.rollcall.raft.codec.MessageCodec;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.core.RaftStatus;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.raft.driver.DirectoryId;
import dev.rollcall.raft.driver.HandshakeIdentity;
import dev.rollcall.raft.driver.HandshakeResult;
import dev.rollcall.raft.driver.HandshakeVerifier;
import dev.rollcall.raft.driver.RaftDriver;
import java.util.ArrayDeque;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulated process with a real driver, an inbox, a clock of its own speed, and a disk. It can be paused, stopped and
 * restarted.
 */
final class SimNode {
    private static final int INBOX_MAX = 20_000;
    private static final int FORMAT = 1;

    private record Input(String what, Object detail, long digest, Consumer<RaftDriver> action) {}

    private final RaftConfig config;
    private final Simulation simulation;
    private final Timeline timeline;
    private final SplittableRandom random;
    private final DirectoryId directory;
    /** Directories bound to member IDs; stored on this node's disk. */
    private final TreeMap<Long, DirectoryId> bindings = new TreeMap<>();

    private final SimDisk disk;
    private final SimSnapshots snapshots;
    private final ObservedState observed;
    private final ArrayDeque<Input> inbox = new ArrayDeque<>();
    private RegisterState stateFile;
    private @Nullable HandshakeVerifier gate;
    private @Nullable RaftDriver driver;
    private @Nullable SimStateMachine machine;
    private @Nullable SoftState lastReported;
    private long tickMicros;
    private int incarnation;
    private boolean paused;
    private boolean scheduled;

    /** @param directory ID of the data directory; a wiped disk gets a new one */
    SimNode(RaftConfig config, Membership membership, long directory, Simulation simulation, SplittableRandom random) {
        this.config = config;
        this.simulation = simulation;
        this.timeline = simulation.timeline();
        this.random = random;
        this.directory = new DirectoryId(random.nextLong(), directory);
        this.stateFile = new RegisterState(membership);
        this.observed = new ObservedState(membership);
        this.disk = new SimDisk(this, simulation, random.split());
        this.snapshots = new SimSnapshots(this, simulation, random.split());
    }

    long id() {
        return config.id();
    }

    RaftConfig config() {
        return config;
    }

    DirectoryId directory() {
        return directory;
    }

    /** Returns the directory bound to a member ID, or null. */
    @Nullable
    DirectoryId directoryOf(long id) {
        return bindings.get(id);
    }

    /** Verifies a peer's identity. At the first contact the directory is bound, durably. */
    boolean accepts(HandshakeIdentity identity) {
        HandshakeVerifier current = gate;
        HandshakeResult result = current == null ? null : current.verify(identity);
        if (current == null || result == null || result.rejected()) {
            return false;
        }
        if (result.verdict() == HandshakeResult.Verdict.BIND_FIRST) {
            if (!simulation.machines().isOriginalDirectory(identity)) {
                return false;
            }
            bindings.put(identity.member(), identity.directory());
            current.directoryBound(identity);
        }
        return true;
    }

    /** Returns the identity that this node presents to another one. */
    HandshakeIdentity identity(long to) {
        return new HandshakeIdentity(FORMAT, SimNetwork.CLUSTER, id(), to, directory);
    }

    ObservedState observed() {
        return observed;
    }

    int incarnation() {
        return incarnation;
    }

    boolean up() {
        return driver != null;
    }

    boolean paused() {
        return paused;
    }

    SimDisk disk() {
        return disk;
    }

    SimSnapshots snapshots() {
        return snapshots;
    }

    RegisterState stateFile() {
        return stateFile;
    }

    RaftStatus status() {
        return running().status();
    }

    SoftState softState() {
        return running().softState();
    }

    boolean leads() {
        return driver != null && driver.softState().role() == Role.LEADER;
    }

    /** State of the running process, or else the one that a restart recovers. */
    RegisterState state() {
        return machine == null ? stateFile : machine.state();
    }

    long applied() {
        return state().applied();
    }

    void slowApply(boolean now) {
        if (machine != null) {
            machine.slow(now);
        }
    }

    /** Changes the speed of this node's clock. */
    void tickEvery(long micros) {
        tickMicros = micros;
    }

    private RaftDriver running() {
        if (driver == null) {
            throw new IllegalStateException("node " + id() + " is down");
        }
        return driver;
    }

    /** Starts the process, unless its disk is damaged. */
    void start() {
        if (up() || disk.damaged()) {
            return;
        }
        simulation
                .trace()
                .record(id(), "start", stateFile.applied(), disk.durable().lastIndex());
        incarnation++;
        gate = new HandshakeVerifier(
                identity(0), bindings, id -> simulation.machines().acceptsRemoved() ? false : state().isRemoved(id));
        SimStateMachine newMachine = new SimStateMachine(this, simulation, random.split(), stateFile.copy());
        machine = newMachine;
        driver = new RaftDriver(
                config,
                stateFile.membership(),
                disk.durable().recover(stateFile.applied()),
                stateFile.applied(),
                disk,
                messages -> messages.forEach(m -> simulation.network().send(this, m)),
                newMachine,
                snapshots,
                random.split());
        simulation.invariants().started(this);
        tickMicros = 8_000L + random.nextInt(4_500);
        int started = incarnation;
        timeline.after(random.nextInt(10_000), () -> tick(started));
    }

    void crash() {
        if (!up()) {
            return;
        }
        simulation.trace().record(id(), "crash", "", 0);
        simulation.coverage().count(Counter.CRASHES);
        incarnation++;
        driver = null;
        machine = null;
        gate = null;
        lastReported = null;
        inbox.clear();
        paused = false;
        scheduled = false;
        disk.crash();
        snapshots.crash();
        simulation.clients().crashed(this);
    }

    /** Stops the process after a disk error. */
    void halt(String why) {
        simulation.trace().record(id(), why, "", 0);
        crash();
        simulation.faults().halted(this);
    }

    void pause(boolean now) {
        if (paused != now && up()) {
            simulation.trace().record(id(), now ? "pause" : "resume", inbox.size(), inbox.size());
            paused = now;
            scheduleStep();
        }
    }

    /** Writes the current state to the state file. Returns false if the durable log does not reach that far yet. */
    boolean checkpoint() {
        SimStateMachine current = machine;
        if (current == null || current.applied() > status().log().durable()) {
            return false;
        }
        if (current.applied() > stateFile.applied()) {
            stateFile = current.state().copy();
        }
        return current.applied() == stateFile.applied();
    }

    /** The write that installs a snapshot is durable. */
    void installSnapshot(SnapshotMeta snapshot) {
        stateFile = snapshots.installSnapshot(snapshot);
    }

    /** Truncates the log up to an index that the state file includes. */
    void truncateThrough(long index) {
        disk.durable().truncateThrough(index);
        input("truncated", index, d -> d.truncatedThrough(index));
    }

    /** Highest index up to which this node may truncate its log. */
    long truncatable() {
        return checkpoint() ? Math.min(stateFile.applied(), running().truncatableThrough()) : 0;
    }

    void deliver(byte[] bytes) {
        Message message = decode(bytes);
        add(new Input("receive", message, Hash.wire(bytes), d -> {
            SoftState before = d.softState();
            if (message instanceof Message.SnapshotChunk chunk) {
                snapshots.chunkArrives(chunk);
            }
            d.receive(message);
            simulation.invariants().elections().stepped(this, message, before, d.softState());
        }));
    }

    void input(String what, long digest, Consumer<RaftDriver> action) {
        add(new Input(what, digest, digest, action));
    }

    void input(String what, Object detail, long digest, Consumer<RaftDriver> action) {
        add(new Input(what, detail, digest, action));
    }

    private void add(Input input) {
        if (up() && inbox.size() < INBOX_MAX) {
            inbox.add(input);
            scheduleStep();
        }
    }

    private void scheduleStep() {
        if (!scheduled && !inbox.isEmpty() && !paused) {
            scheduled = true;
            int now = incarnation;
            timeline.after(random.nextInt(300), () -> runStep(now));
        }
    }

    /** Executes one step: some inputs from the inbox, then a flush. */
    private void runStep(int expected) {
        if (expected != incarnation) {
            return;
        }
        scheduled = false;
        if (paused) {
            return;
        }
        RaftDriver running = running();
        int batch = 1 + random.nextInt(8);
        for (int i = 0; i < batch && !inbox.isEmpty(); i++) {
            Input input = inbox.removeFirst();
            simulation.trace().step(id(), input.what, input.detail, input.digest);
            boolean led = running.softState().role() == Role.LEADER;
            input.action.accept(running);
            if (led && running.softState().role() != Role.LEADER) {
                snapshots.steppedDown(running);
            }
        }
        running.flush();
        check(running);
        simulation.audit().runIfDue(simulation.trace().events());
        scheduleStep();
    }

    private void check(RaftDriver running) {
        SimStateMachine current = machine;
        if (current != null) {
            simulation.invariants().check(this, running.status(), lastReported);
            simulation.invariants().delivered(this, current.takeUnchecked());
            simulation.clients().checkPendingReads(this);
        }
    }

    /** Missed ticks are not repeated: a paused process gets none. */
    private void tick(int started) {
        if (started != incarnation) {
            return;
        }
        if (!paused) {
            input("tick", 0, d -> {
                observed.ticks++;
                d.tick();
            });
        }
        timeline.after(tickMicros, () -> tick(started));
    }

    /** Returns a summary for failure messages. */
    String describe() {
        return "node " + id() + (paused ? " paused" : "") + (disk.isStuck() ? " stuck" : "") + ": "
                + (up()
                        ? status()
                        : "down, applied " + stateFile.applied() + " of "
                                + disk.durable().lastIndex());
    }

    void leadership(SoftState now) {
        lastReported = now;
        simulation.trace().record(id(), "now", now, now.term() * 64 + now.leader());
    }

    private static Message decode(byte[] bytes) {
        try {
            return MessageCodec.decode(bytes);
        } catch (CodecException e) {
            throw new IllegalStateException("codec round trip failed", e);
        }
    }
}
