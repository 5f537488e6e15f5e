package dev.rollcall.agent.store.autopilot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.List;
import org.junit.jupiter.api.Test;

class AgentOfferTest {
    private static final AgentOffer OFFER = new AgentOffer("n1", List.of("http://n1:2380"), "a", 7);

    /** A new member receives the whole store. The agents' permission for their services must not be enough for that. */
    @Test
    void needsPermissionOfItsOwn() {
        assertFalse(OFFER.key(1).startsWith("rollcall/"), OFFER.key(1));
    }

    @Test
    void agentsWithSameNameHaveDifferentKeys() {
        assertNotEquals(OFFER.key(1), OFFER.key(2));
    }

    @Test
    void ignoresInvalidOffers() {
        assertEquals(OFFER, AgentOffer.decode(OFFER.encode()));
        for (String invalid : List.of(
                "",
                "[]",
                "{}",
                "{\"name\":7}",
                "{\"name\":\"n1\",\"peerUrls\":[]}",
                "{\"name\":\"n1\",\"peerUrls\":[null]}",
                "{\"name\":\"n1\",\"peerUrls\":[\"http://n1\"]}",
                "{\"name\":\"n1\",\"peerUrls\":[\"http://n1:1\"],\"member\":\"x\"}")) {
            assertNull(AgentOffer.decode(invalid), invalid);
        }
    }
}
