package dev.rollcall.agent.store.etcd.json;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonEncoderTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 7, 16, 1_000, 16_384, 1 << 20})
    void aMessageMayArriveInPartsOfAnySize(int partBytes) {
        UnknownFieldSet later = UnknownFieldSet.newBuilder()
                .addField(
                        99,
                        UnknownFieldSet.Field.newBuilder()
                                .addVarint(-1)
                                .addLengthDelimited(value(100))
                                .build())
                .build();
        List<Integer> sizes = List.of(1, 2, 3, 14, 15, 16, 24_576, 24_577, 70_000, 70_001, 70_002);
        RangeResponse.Builder response = RangeResponse.newBuilder().setCount(sizes.size());
        sizes.forEach(size -> response.addKvs(KeyValue.newBuilder()
                .setKey(value(5))
                .setValue(value(size))
                .setLease(-size)
                .setUnknownFields(later)));
        byte[] message = response.build().toByteArray();

        JsonEncoder encoder = new JsonEncoder(RangeResponse.getDescriptor(), message.length);
        Buffer json = Buffer.buffer();
        for (int at = 0; encoder.hasNext(); json.appendBuffer(encoder.next())) {
            if (encoder.needsInput()) {
                encoder.add(Arrays.copyOfRange(message, at, Math.min(at + partBytes, message.length)));
                at += partBytes;
            }
        }

        assertEquals("11", json.toJsonObject().getString("count"));
        JsonArray kvs = json.toJsonObject().getJsonArray("kvs");
        assertEquals(sizes.size(), kvs.size());
        for (int i = 0; i < sizes.size(); i++) {
            assertEquals("-" + sizes.get(i), kvs.getJsonObject(i).getString("lease"));
            assertArrayEquals(
                    value(sizes.get(i)).toByteArray(),
                    Base64.getDecoder().decode(kvs.getJsonObject(i).getString("value")));
        }
    }

    private static ByteString value(int size) {
        byte[] bytes = new byte[size];
        for (int i = 0; i < size; i++) {
            bytes[i] = (byte) (i * 31 + size);
        }
        return ByteString.copyFrom(bytes);
    }
}
