package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.Test;

class WanAddressTest {
    private static ServiceDefinition.Builder web() {
        return ServiceDefinition.named("web").port(80);
    }

    @Test
    void invalidAddressesAreRefused() {
        for (String text : List.of(
                " ", "a b", ":80", "h:0", "h:65536", "h:x", "http://h", "http://h:80", "0.0.0.0", "::", "1:2:3")) {
            assertThrows(
                    InvalidServiceException.class, () -> web().wanAddress(text).build(), text);
        }
    }

    @Test
    void aDefinitionEqualsWhatIsReadBack() {
        for (String text : List.of("", "gw.test", "gw.test:81", "fd00::1", "[fd00::1]", "[fd00::1]:81")) {
            assertReadBack(text, web().wanAddress(text).build());
        }
    }

    @Test
    void theTaggedAddressOfConsulCountsIfItIsValid() {
        assertTagged("gw.test", "gw.test", 0);
        assertTagged("[fd00::1]:81", "fd00::1", 81);
        assertTagged("", "a b", 81);
        assertTagged("", "", 81);
        assertTagged("", "gw.test", 70_000);
    }

    private static void assertTagged(String expected, String host, int port) {
        JsonObject wan = JsonObject.of("wan", JsonObject.of("Address", host, "Port", port));
        String consul = JsonObject.of("taggedAddresses", wan).encode();
        ServiceDefinition given =
                web().attributes(none -> none.withConsulExtension(consul)).build();
        assertReadBack(expected, given);
        assertEquals(consul, DefinitionJson.encode(given).getString("consul"), "the text that 0.2.0 saves");
    }

    private static void assertReadBack(String expected, ServiceDefinition given) {
        assertEquals(expected, given.attributes().wanAddress());
        assertEquals(
                given,
                DefinitionJson.decode(
                        new JsonObject(DefinitionJson.encode(given).encode())));
        ServiceInstance instance = ServiceInstance.of(given.at("10.0.0.1"), Status.PASSING, new AgentIdentity("n1", 1));
        String key = InstanceRecord.instanceKey("web", instance.id());
        assertEquals(
                instance,
                InstanceRecord.decode(key, InstanceRecord.encode(instance).encode()));
    }
}
