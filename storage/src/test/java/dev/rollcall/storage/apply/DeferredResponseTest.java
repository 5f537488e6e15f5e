package dev.rollcall.storage.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeRequest.SortOrder;
import dev.rollcall.storage.api.RangeRequest.SortTarget;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.mvcc.DeferredResponse;
import dev.rollcall.storage.mvcc.KvStore;
import dev.rollcall.storage.mvcc.ResponseEncoder;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.row.KvRow;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Responses that are read from the store in parts. {@link ModelTest} compares their content. */
class DeferredResponseTest {
    private static final RangeRequest ALL = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("a"))
            .setRangeEnd(ByteString.copyFromUtf8("z"))
            .build();

    private final TestMember member = new TestMember(new StateLimits(0, 2048), 1 << KvRow.SUB_BITS);
    private final KvStore kv = member.state().kv();

    private ResponseEncoder open(RangeRequest request) {
        return Objects.requireNonNull(
                kv.open(kv.defer(request), ResponseHeader.getDefaultInstance(), ResponseSizeCheck.UNBOUNDED));
    }

    @Test
    void anOpenResponseDelaysTheDeletionButNotTheCompaction() throws Exception {
        long old = member.put("k", "old");
        try (ResponseEncoder response = open(ALL)) {
            member.compactFully(member.put("k", "new"));
            member.flush();

            assertThrows(
                    EtcdException.class,
                    () -> kv.defer(ALL.toBuilder().setRevision(old).build()));
            assertEquals(0, kv.compactFinished());
            assertFalse(member.state().compactionPending(), "the apply thread would spin");
            assertEquals(
                    "old",
                    RangeResponse.parseFrom(response.read(1_000))
                            .getKvs(0)
                            .getValue()
                            .toStringUtf8());
        }
        while (member.state().compactionPending()) {
            member.state().compactStep(1_000);
        }
        assertEquals(old + 1, kv.compactFinished());
    }

    @Test
    void overlappingResponsesDoNotStarveFrequentCompactions() {
        ResponseEncoder earlier = open(ALL);
        for (int round = 0; round < 3; round++) {
            long finished = kv.compactFinished();
            for (int i = 0; i < 25; i++) {
                member.compactFully(member.put("k", "v"));
            }
            ResponseEncoder later = open(ALL);
            for (int i = 0; i < 25; i++) {
                member.compactFully(member.put("k", "v"));
            }
            earlier.close();
            member.compactFully(member.put("k", "v"));
            assertEquals(1, Long.signum(kv.compactFinished() - finished));
            earlier = later;
        }
    }

    @Test
    void aResponseCannotBeOpenedAfterItsRevisionIsCompacted() {
        member.put("k", "old");
        DeferredResponse response = kv.defer(ALL);
        member.compactFully(member.put("k", "new"));

        assertNull(kv.open(response, ResponseHeader.getDefaultInstance(), ResponseSizeCheck.UNBOUNDED));
        long revision = member.put("k", "newer");
        member.compactFully(revision);
        assertEquals(revision, kv.compactFinished());
    }

    @ParameterizedTest
    @EnumSource(names = {"ASCEND", "DESCEND"})
    void valuesWithCommonPrefixesAndDuplicatesAreSorted(SortOrder order) throws Exception {
        Random random = new Random(order.getNumber());
        for (int key = 0; key < 2_000; key++) {
            StringBuilder value = new StringBuilder("p".repeat(20 * random.nextInt(3)));
            random.ints(random.nextInt(12), 0, 3).forEach(i -> value.append("\0aü".charAt(i)));
            member.put("k" + key, value.toString());
        }
        member.flush();
        RangeRequest request = ALL.toBuilder()
                .setSortTarget(SortTarget.VALUE)
                .setSortOrder(order)
                .build();

        try (ResponseEncoder response = open(request)) {
            assertEquals(
                    kv.range(request, ResponseSizeCheck.UNBOUNDED).body().getKvsList(),
                    RangeResponse.parseFrom(response.read(Integer.MAX_VALUE)).getKvsList());
        }
    }
}
