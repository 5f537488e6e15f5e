package dev.rollcall.raft.testcluster;

import dev.rollcall.raft.core.ChangeResult;
import dev.rollcall.raft.core.ConfigEntry;
import dev.rollcall.raft.core.Entry;
import dev.rollcall.raft.core.EntryKind;
import dev.rollcall.raft.core.LogWrite;
import dev.rollcall.raft.core.Membership;
import dev.rollcall.raft.core.MembershipChange;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.ProposeResult;
import dev.rollcall.raft.core.RaftConfig;
import dev.rollcall.raft.core.RaftInvariantException;
import dev.rollcall.raft.core.Role;
import dev.rollcall.raft.core.SnapshotMeta;
import dev.rollcall.raft.core.SoftState;
import dev.rollcall.raft.driver.HandshakeResult;
import dev.rollcall.raft.driver.LogStore;
import dev.rollcall.raft.driver.RaftDriver;
import dev.rollcall.raft.driver.StateMachine;
import dev.rollcall.raft.sim.DurableLog;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Member of a {@link TestCluster}: a real driver, a disk that can be put on hold, and a state machine that records the applied
 * entries.
 */
public final class TestMember implements LogStore, StateMachine {
    private Membership membership;
    private final RaftConfig config;
    private final List<Message> wire;
    private final RandomGenerator random;
    private final Deque<LogWrite> unsynced = new ArrayDeque<>();
    private final Deque<LogWrite> unreported = new ArrayDeque<>();
    private final Deque<Runnable> completions = new ArrayDeque<>();
    private final Map<Long, Long> reads = new TreeMap<>();
    private final List<Entry> applied = new ArrayList<>();
    private int reported;
    private DurableLog disk = new DurableLog();
    private boolean diskHeld;
    private boolean applyHeld;
    private boolean down;
    private long lastVote;
    private boolean snapshotsHeld;
    private final Deque<Runnable> snapshotWork = new ArrayDeque<>();
    private final TestSnapshotStore snapshots = new TestSnapshotStore(
            this, () -> new TestSnapshotStore.State(List.copyOf(applied), membership()), snapshotWork);
    private final TestIdentity identity;
    private RaftDriver driver;

    TestMember(RaftConfig config, Membership membership, List<Message> wire, RandomGenerator random) {
        this.config = config;
        this.membership = membership;
        this.wire = wire;
        this.random = random;
        this.identity = new TestIdentity(config.id(), this::knowsRemovalOf);
        this.driver = boot();
    }

    private RaftDriver boot() {
        lastVote = disk.hardState().vote();
        if (disk.base() > applied.size()) {
            applied.clear();
            applied.addAll(snapshots.received()); // the snapshot is durable but was not installed before the restart
        }
        reported = applied.size();
        return new RaftDriver(
                config,
                membership(),
                disk.recover(applied.size()),
                applied.size(),
                this,
                wire::addAll,
                this,
                snapshots,
                random);
    }

    /** Returns the configuration in effect after the applied entries. */
    private Membership membership() {
        Membership now = membership;
        for (Entry entry : applied) {
            if (entry.kind() == EntryKind.CONFIG) {
                now = ConfigEntry.decode(entry.data()).membership();
            }
        }
        return now;
    }

    private boolean knowsRemovalOf(long id) {
        boolean member = membership.contains(id);
        for (Entry entry : applied) {
            if (entry.kind() == EntryKind.CONFIG) {
                member |= ConfigEntry.decode(entry.data()).membership().contains(id);
            }
        }
        return member && !membership().contains(id);
    }

    /** Verifies the identity of another member that connects. */
    public HandshakeResult handshakeWith(TestMember other) {
        return identity.handshakeWith(other.identity);
    }

    public RaftDriver driver() {
        return driver;
    }

    public DurableLog disk() {
        return disk;
    }

    public void startFrom(DurableLog recovered) {
        disk = recovered;
        driver = boot();
        step(() -> {});
    }

    public long id() {
        return config.id();
    }

    public long term() {
        return driver.status().softState().term();
    }

    /** Vote in the current term as last written to disk, 0 if none. */
    public long vote() {
        return lastVote;
    }

    public Role role() {
        return driver.status().softState().role();
    }

    public long leader() {
        return driver.status().softState().leader();
    }

    public boolean leads() {
        return !down && role() == Role.LEADER;
    }

    public ProposeResult propose(String... commands) {
        List<byte[]> bytes = new ArrayList<>();
        for (String command : commands) {
            bytes.add(command.getBytes(StandardCharsets.UTF_8));
        }
        return execute(() -> driver.propose(bytes));
    }

    public void receive(Message message) {
        step(() -> driver.receive(message));
    }

    public void tick(int times) {
        for (int i = 0; i < times; i++) {
            step(driver::tick);
        }
    }

    public void read(long id) {
        step(() -> driver.readIndex(id));
    }

    /** Executes an input and flushes the driver. Ignored while the member is down. */
    public void step(Runnable input) {
        if (!down) {
            execute(() -> {
                input.run();
                return true;
            });
        }
    }

    /** Executes an input. An invariant violation stops the member. */
    private <T> T execute(Supplier<T> input) {
        try {
            T result = input.get();
            driver.flush();
            return result;
        } catch (RaftInvariantException e) {
            crash();
            throw e;
        }
    }

    public ChangeResult change(MembershipChange change) {
        return execute(() -> driver.proposeChange(change, new byte[0]));
    }

    /** Returns the index of a completed read, 0 if it failed, null if it is pending. */
    public @Nullable Long readResult(long id) {
        return reads.get(id);
    }

    /** Returns all completed reads with their index, 0 for failed ones. */
    public Map<Long, Long> readResults() {
        return Collections.unmodifiableMap(reads);
    }

    /** Returns the applied commands as text. */
    public List<String> appliedCommands() {
        List<String> commands = new ArrayList<>();
        for (Entry entry : applied) {
            if (entry.kind() == EntryKind.NORMAL) {
                commands.add(new String(entry.data(), StandardCharsets.UTF_8));
            }
        }
        return commands;
    }

    public List<Entry> appliedEntries() {
        return Collections.unmodifiableList(applied);
    }

    /** Stops all writes from now on. */
    public void holdDisk() {
        diskHeld = true;
    }

    public void releaseDisk() {
        diskHeld = false;
        work();
    }

    public void holdApply() {
        applyHeld = true;
    }

    public void releaseApply() {
        applyHeld = false;
        work();
    }

    /** Stops creating, reading, writing and verifying snapshots from now on. */
    public void holdSnapshots() {
        snapshotsHeld = true;
    }

    public void releaseSnapshots() {
        snapshotsHeld = false;
        work();
    }

    /** The next verification of a received snapshot fails. */
    public void corruptNextSnapshot() {
        snapshots.corruptNext();
    }

    /** Truncates the log up to and including this index. */
    public void truncate(long through) {
        disk.truncateThrough(through);
        step(() -> driver.truncatedThrough(through));
    }

    public List<LogWrite> unsynced() {
        return List.copyOf(unsynced);
    }

    /** Makes the next write durable without reporting it. Returns false if there is none. */
    public boolean writeNext() {
        LogWrite write = unsynced.poll();
        if (write == null) {
            return false;
        }
        disk.write(write);
        unreported.add(write);
        return true;
    }

    /** Reports the next durable write to the driver. Returns false if there is none. */
    public boolean reportNext() {
        LogWrite write = unreported.poll();
        if (write == null) {
            return false;
        }
        step(() -> driver.persisted(write.seq()));
        return true;
    }

    public boolean isDown() {
        return down;
    }

    /** Stops the process. State that is not durable is lost. */
    public void crash() {
        down = true;
        unsynced.clear();
        unreported.clear();
        completions.clear();
        snapshotWork.clear();
        reads.clear();
        // The state machine's durable state never overtakes the log.
        long kept = Math.min(reported, disk.lastIndex());
        applied.removeIf(entry -> entry.index() > kept);
    }

    /** Starts the process with the state on disk. */
    public void restart() {
        down = false;
        driver = boot();
        step(() -> {});
    }

    /** Restarts the process with an empty disk and no configuration. */
    public void restartWiped() {
        crash();
        disk = new DurableLog();
        applied.clear();
        membership = Membership.EMPTY;
        identity.wiped();
        restart();
    }

    /** Restarts the process; state that is not durable is lost. */
    public void crashAndRestart() {
        crash();
        restart();
    }

    /** Completes pending work of the disk and the state machine. Returns false if there was none. */
    boolean work() {
        if (down) {
            return false;
        }
        boolean worked = false;
        while (!diskHeld && (reportNext() || writeNext())) {
            worked = true;
        }
        int due = completions.size();
        for (int i = 0; i < due && !applyHeld; i++) {
            step(completions.removeFirst());
            worked = true;
        }
        int steps = snapshotsHeld ? 0 : snapshotWork.size();
        for (int i = 0; i < steps; i++) {
            step(snapshotWork.removeFirst());
            worked = true;
        }
        return worked;
    }

    @Override
    public void append(LogWrite write) {
        unsynced.add(write);
        if (write.hardState() != null) {
            lastVote = write.hardState().vote();
        }
    }

    @Override
    public void load(long first, long lastInclusive, int maxBytes) {
        completions.add(() -> driver.entriesLoaded(first, disk.load(first, lastInclusive, maxBytes)));
    }

    @Override
    public void apply(List<Entry> committed) {
        for (Entry entry : committed) {
            if (entry.index() != applied.size() + 1) {
                throw new IllegalStateException("entry " + entry + " delivered after index " + applied.size());
            }
            applied.add(entry);
        }
        long last = applied.size();
        completions.add(() -> {
            for (Entry entry : committed) {
                if (entry.kind() == EntryKind.CONFIG) {
                    driver.configure(ConfigEntry.decode(entry.data()).membership());
                }
            }
            reported = Math.toIntExact(last);
            driver.applied(last);
        });
    }

    @Override
    public void restored(SnapshotMeta snapshot) {
        completions.clear();
        applied.clear();
        applied.addAll(snapshots.received());
        reported = applied.size();
    }

    @Override
    public void leadershipChanged(SoftState now) {}

    @Override
    public void readReady(long id, long index) {
        reads.put(id, index);
    }

    @Override
    public void readFailed(long id) {
        reads.put(id, 0L);
    }
}
