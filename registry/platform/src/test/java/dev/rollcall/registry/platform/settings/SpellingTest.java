package dev.rollcall.registry.platform.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.List;
import org.junit.jupiter.api.Test;

class SpellingTest {
    private static final List<String> NAMES = List.of("tag", "zone", "meta", "port", "site", "all", "standby", "dc");

    @Test
    void findsTheNameOfAVariant() {
        for (String text : List.of("tags", "TAG[]", "tga", "tg", "tag_name")) {
            assertEquals("tag", Spelling.variantOf(text, NAMES), text);
        }
        assertEquals("meta", Spelling.variantOf("meta.version", NAMES));
        assertEquals("standby", Spelling.variantOf("stand-bys", NAMES));
        assertEquals("dc", Spelling.variantOf("dcs", NAMES));
    }

    @Test
    void aCacheBusterIsNoVariant() {
        for (String text : "_ t v ts cb nonce time date timestamp rand rnd salt bust nocache 1712345".split(" ", -1)) {
            assertNull(Spelling.variantOf(text, NAMES), text);
        }
    }
}
