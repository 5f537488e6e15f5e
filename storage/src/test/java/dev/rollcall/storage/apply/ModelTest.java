package dev.rollcall.storage.apply;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.MessageLite;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.Event;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseRevokeRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.lease.LeaseExpiry;
import dev.rollcall.storage.lease.LeaseView;
import dev.rollcall.storage.mvcc.DeferredResponse;
import dev.rollcall.storage.mvcc.HashResult;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.ResponseEncoder;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.mvcc.RevisionEvents;
import dev.rollcall.storage.mvcc.RevisionFeed;
import dev.rollcall.storage.row.KvRow;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs random commands on a member and on a reference model. Responses, readable revisions, events and hashes must be
 * equal, with delayed flushes, unfinished sweeps and crashes at any point.
 */
class ModelTest {
    private static final int STEPS = 1000;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void matchesReferenceModel(long seed) {
        new Run(seed).run();
    }

    /** A response that is read while later commands run. */
    private record SlowRead(ResponseEncoder encoder, byte[] expected, ByteArrayOutputStream read) {}

    private static final class Run {
        private final RandomGenerator random;
        private final RandomCommands commands;
        private final ReferenceModel model = new ReferenceModel();
        // Limits so small that most values are uncached and most watchers read history.
        private final TestMember member = new TestMember(new StateLimits(1024, 2048), 1 << KvRow.SUB_BITS);
        /** Hashes at the compactions since the last start, computed before each. */
        private final List<HashResult> compactions = new ArrayList<>();

        private final List<SlowRead> slowReads = new ArrayList<>();

        Run(long seed) {
            random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
            commands = new RandomCommands(random);
        }

        void run() {
            for (int step = 0; step < STEPS; step++) {
                member.responseBudgetBytes = commands.oneIn(2) ? Long.MAX_VALUE : random.nextInt(400);
                runRandomCommand();
                slowReads.removeIf(this::readOn);
                assertEquals(model.revision(), member.state().kv().revision());
                if (step % 10 == 0) {
                    compareReads();
                    compareHashes();
                    compareFeed();
                    compareLeases();
                }
            }
            TestMember twin = member.replayedCopy();
            assertEquals(StateHash.of(member.state()), StateHash.of(twin.state()));
        }

        private void runRandomCommand() {
            switch (random.nextInt(20)) {
                case 0, 1, 2, 3 -> {
                    var request = commands.put();
                    assertSameResponse(model.put(request), member.submit(CommandKind.PUT, request));
                }
                case 4, 5 -> {
                    var request = commands.delete();
                    assertSameResponse(model.delete(request), member.submit(CommandKind.DELETE_RANGE, request));
                }
                case 6, 7, 8, 9, 10 -> txn();
                case 11, 12 -> grant(commands.lease());
                case 13 -> revoke(commands.lease());
                case 14 -> expire();
                case 15 -> compact();
                case 16 -> member.state().compactStep(1);
                case 17 -> member.seal();
                case 18 -> member.writeOne();
                default -> {
                    if (commands.oneIn(4)) {
                        crash();
                    }
                }
            }
        }

        private void assertSameResponse(@Nullable MessageLite expected, CommandResult outcome) {
            DeferredResponse deferred = outcome.deferred();
            if (deferred == null) {
                assertEquals(expected, outcome.response());
            } else {
                beginRead(Objects.requireNonNull(expected), deferred);
            }
        }

        private void beginRead(MessageLite expected, DeferredResponse response) {
            ResponseHeader header =
                    ResponseHeader.newBuilder().setRevision(response.revision()).build();
            ResponseEncoder encoder =
                    Objects.requireNonNull(member.state().kv().open(response, header, ResponseSizeCheck.UNBOUNDED));
            byte[] whole = RangeResponse.newBuilder()
                    .setHeader(header)
                    .build()
                    .toByteString()
                    .concat(expected.toByteString())
                    .toByteArray();
            assertEquals(model.revision(), response.revision());
            assertEquals(whole.length, encoder.size());
            slowReads.add(new SlowRead(encoder, whole, new ByteArrayOutputStream()));
        }

        /** Returns whether the response is complete. */
        private boolean readOn(SlowRead slow) {
            slow.read().writeBytes(slow.encoder().read(1 + random.nextInt(8)));
            if (slow.read().size() < slow.expected().length) {
                return false;
            }
            assertArrayEquals(slow.expected(), slow.read().toByteArray());
            slow.encoder().close();
            return true;
        }

        private void txn() {
            TxnRequest request = commands.txn(model.revision(), 2);
            try {
                RequestChecks.txn(request, 128);
            } catch (EtcdException e) {
                return;
            }
            assertSameResponse(model.txn(request), member.submit(CommandKind.TXN, request));
        }

        private void grant(long id) {
            CommandResult outcome = member.submit(
                    CommandKind.LEASE_GRANT,
                    LeaseGrantRequest.newBuilder().setID(id).setTTL(10).build());
            assertEquals(model.leaseGrants.containsKey(id), outcome.error() != null);
            model.leaseGrants.putIfAbsent(id, outcome.index());
        }

        private void revoke(long id) {
            CommandResult outcome = member.submit(
                    CommandKind.LEASE_REVOKE,
                    LeaseRevokeRequest.newBuilder().setID(id).build());
            assertEquals(model.revoke(id), outcome.error() == null);
        }

        private void expire() {
            List<LeaseExpiry.Item> items = new ArrayList<>();
            for (long id = 1; id <= RandomCommands.LEASES; id++) {
                Long granted = model.leaseGrants.get(id);
                if (granted != null && commands.oneIn(3)) {
                    boolean stale = commands.oneIn(3);
                    items.add(new LeaseExpiry.Item(id, stale ? granted - 1 : granted));
                    if (!stale) {
                        model.revoke(id);
                    }
                }
            }
            member.expire(1, items.toArray(LeaseExpiry.Item[]::new));
        }

        private void compact() {
            long revision = random.nextLong(model.revision() + 2);
            boolean readable = revision > model.compacted && revision <= model.revision();
            HashResult before = readable ? member.state().kv().hashKv(revision) : null;
            CommandResult outcome = member.submit(
                    CommandKind.COMPACT,
                    CompactionRequest.newBuilder().setRevision(revision).build());
            boolean isNoOp = revision == 0 && model.compacted == 0;
            boolean allowed = isNoOp || (revision > model.compacted && revision <= model.revision());
            assertEquals(allowed, outcome.error() == null);
            if (allowed && before != null) {
                compactions.add(before);
            }
            model.compacted = allowed ? revision : model.compacted;
        }

        private void crash() {
            int before = StateHash.of(member.state());
            int atOldRevision = member.state().kv().hashKv(oldRevision()).hash();
            member.restart();
            slowReads.clear();
            compactions.clear();
            assertEquals(before, StateHash.of(member.state()));
            assertEquals(
                    atOldRevision, member.state().kv().hashKv(oldRevision()).hash());
        }

        /** A revision above the last compaction, because the hash at a compaction is lost by a restart. */
        private long oldRevision() {
            long between = (model.compacted + model.revision() + 1) / 2;
            return between > model.compacted ? between : 0;
        }

        /** Compactions must not change the hash at their revision. */
        private void compareHashes() {
            for (HashResult before : compactions.subList(Math.max(0, compactions.size() - 10), compactions.size())) {
                HashResult now = member.state().kv().hashKv(before.hashRevision());
                assertEquals(before.hash(), now.hash());
                assertEquals(before.compactRevision(), now.compactRevision());
            }
        }

        private void compareReads() {
            for (int i = 0; i < 5; i++) {
                long oldest = Math.max(1, model.compacted);
                long revision = commands.oneIn(2) ? 0 : random.nextLong(oldest, model.revision() + 1);
                RangeRequest request =
                        commands.range().toBuilder().setRevision(revision).build();
                assertEquals(
                        model.range(request, revision),
                        member.state()
                                .kv()
                                .range(request, ResponseSizeCheck.UNBOUNDED)
                                .body()
                                .build());
                compareDeferred(request);
            }
        }

        /** With all orders, of which the model knows only some. */
        private void compareDeferred(RangeRequest unsorted) {
            RangeRequest request = unsorted.toBuilder()
                    .setSortTargetValue(random.nextInt(5))
                    .setSortOrderValue(random.nextInt(3))
                    .build();
            KvStore kv = member.state().kv();
            beginRead(kv.range(request, ResponseSizeCheck.UNBOUNDED).body().build(), kv.defer(request));
            TxnRequest txn = TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestRange(request))
                    .addSuccess(RequestOp.newBuilder().setRequestRange(commands.range()))
                    .build();
            beginRead(kv.readTxn(txn, ResponseSizeCheck.UNBOUNDED).body().build(), kv.defer(txn));
        }

        private void compareFeed() {
            RevisionFeed feed = member.state().kv().feed();
            long from = Math.max(2, random.nextLong(Math.max(1, model.compacted), model.revision() + 2));
            List<RevisionEvents> seen = new ArrayList<>();
            long next = from;
            while (next <= feed.published()) {
                int maxRevisions = 1 + random.nextInt(20);
                List<RevisionEvents> part = next < feed.ringStart()
                        ? feed.history(next, feed.ringStart() - 1, maxRevisions)
                        : feed.pull(next, maxRevisions);
                seen.addAll(part);
                next = part.get(part.size() - 1).revision() + 1;
            }
            assertEquals(model.revision() - from + 1, seen.size());
            for (RevisionEvents events : seen) {
                assertEquals(from++, events.revision());
                assertEquals(
                        model.events(events.revision()),
                        events.events().stream().map(Run::describe).toList());
            }
        }

        private static String describe(Event event) {
            String sign = event.getType() == Event.EventType.PUT ? "+" : "-";
            return sign + event.getKv().getKey().toStringUtf8();
        }

        private void compareLeases() {
            assertEquals(
                    new ArrayList<>(model.leaseGrants.keySet()),
                    member.state().leases().ids());
            for (long id : model.leaseGrants.keySet()) {
                LeaseView view = member.state().leases().view(id);
                List<String> keys = view == null
                        ? List.of()
                        : view.keys().stream()
                                .map(key -> new String(key, StandardCharsets.UTF_8))
                                .toList();
                assertEquals(model.keysOf(id), keys);
            }
        }
    }
}
