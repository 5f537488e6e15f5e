package dev.rollcall.client.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.vertx.core.json.Json;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares with Jackson, which the agents use. */
class JsonTextTest {
    private static final int[] CHARACTERS =
            "a \"\\/\b\f\n\r\t\0,]}:é日😀".codePoints().toArray();

    private final Random random = new Random(Long.getLong("test.seed", 1));

    @Test
    void readsWhatJacksonWritesAndWritesWhatItReads() {
        for (int i = 0; i < 2_000; i++) {
            Object value = List.of(value(0));
            assertEquals(value, JsonText.read(i % 2 == 0 ? Json.encode(value) : Json.encodePrettily(value)));
            assertEquals(Json.encode(value), Json.encode(Json.decodeValue(JsonText.write(value))));
        }
    }

    @Test
    void refusesCutAndMalformedTexts() {
        String whole = "{\"a\":[1,null,\"\\u00e9\\/\"],\"b\":null}";
        assertEquals(List.of("1", "null", "é/"), JsonMap.parse(whole).texts("a"));
        assertEquals("none", JsonMap.parse(whole).text("b", "none"));
        Stream.concat(
                        IntStream.range(0, whole.length()).mapToObj(end -> whole.substring(0, end)),
                        Stream.of(
                                "[1,]",
                                "[1 2]",
                                "{,}",
                                "{a:1}",
                                "{}x",
                                "\"\\x\"",
                                "\"\\u12g4\"",
                                "<html>",
                                "[".repeat(100_000)))
                .forEach(text -> assertThrows(IllegalArgumentException.class, () -> JsonText.read(text), text));
    }

    private Object value(int depth) {
        return switch (random.nextInt(depth < 4 ? 6 : 4)) {
            case 0 -> random.nextBoolean();
            case 1 -> random.nextLong() >> random.nextInt(64);
            case 2 -> random.nextGaussian() * Math.pow(10, random.nextInt(40) - 20);
            case 3 -> text();
            case 4 ->
                Stream.generate(() -> value(depth + 1)).limit(random.nextInt(4)).toList();
            default ->
                IntStream.range(0, random.nextInt(4))
                        .boxed()
                        .collect(Collectors.toMap(i -> text() + i, i -> value(depth + 1)));
        };
    }

    private String text() {
        return random.ints(random.nextInt(6), 0, CHARACTERS.length)
                .mapToObj(i -> Character.toString(CHARACTERS[i]))
                .collect(Collectors.joining());
    }
}
