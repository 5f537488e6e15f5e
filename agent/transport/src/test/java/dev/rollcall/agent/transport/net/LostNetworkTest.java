package dev.rollcall.agent.transport.net;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LostNetworkTest {
    /** Whether each interface has an external address. A kernel with tunnel modules adds sit0 to every namespace. */
    private final Map<String, Boolean> interfaces = new HashMap<>(Map.of("lo", false, "sit0", false));

    private LostNetwork watch() {
        return new LostNetwork(
                () -> interfaces.keySet().stream().filter(interfaces::get).toList(), interfaces::containsKey);
    }

    @Test
    void processWithOnlyLoopbackHasLostNothing() {
        assertNull(watch().problem());
    }

    @Test
    void laptopThatGoesOfflineKeepsItsInterface() {
        interfaces.put("wlan0", true);
        LostNetwork network = watch();
        interfaces.put("wlan0", false);
        assertNull(network.problem());
    }

    @Test
    void removedInterfaceIsLostUntilAnotherOneHasAnAddress() {
        interfaces.put("eth0", true);
        LostNetwork network = watch();
        interfaces.remove("eth0");
        assertTrue(String.valueOf(network.problem()).contains("eth0 was removed"));
        interfaces.put("eth1", true);
        assertNull(network.problem());
        interfaces.remove("eth1");
        assertTrue(String.valueOf(network.problem()).contains("eth1 was removed"));
    }
}
