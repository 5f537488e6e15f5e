package dev.rollcall.agent.server.join;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContainerNatTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "default bridge,      172.17.0.2,  203.0.113.7:4711,   UNKNOWN, 203.0.113.7",
        "another bridge,      10.1.0.2,    203.0.113.7:4711,   DOCKER,  203.0.113.7",
        "IPv6,                fd00::2,     [2001:db8::7]:4711, DOCKER,  2001:db8::7",
        "one bridge for all,  172.17.0.2,  172.17.0.2:4711,    DOCKER,  ''",
        "load balancer,       10.1.0.2,    203.0.113.7:4711,   UNKNOWN, ''",
        "proxy at the member, 172.17.0.2,  127.0.0.6:4711,     DOCKER,  ''",
        "proxy at the agent,  127.0.0.1,   203.0.113.7:4711,   DOCKER,  ''",
        "published port,      172.17.0.2,  172.17.0.1:4711,    DOCKER,  ''",
        "pod,                 10.88.0.2,   203.0.113.7:4711,   KUBERNETES, ''",
        "etcd,                172.17.0.2,  '',                 DOCKER,  ''",
        "no connection,       ,            203.0.113.7:4711,   DOCKER,  ''"
    })
    void reportsOnlyTheTranslationOfAContainer(
            String name, String local, String caller, ContainerNat place, String seen) {
        assertEquals(seen, place.seenAs(local, caller), name);
    }

    @ParameterizedTest
    @CsvSource({
        "172.17.0.2, 10.0.0.5, UNKNOWN, 10.0.0.5",
        "172.17.0.2, '',       DOCKER,  172.17.0.2",
        "172.17.0.2, '',       UNKNOWN, ''",
        "10.0.0.5,   '',       DOCKER,  ''",
        ",           '',       DOCKER,  ''"
    })
    void marksTheAddressOfABridge(String address, String seenAs, ContainerNat place, String marked) {
        assertEquals(marked, place.ofInstances(address, seenAs));
    }

    /** The instance is at 172.17.0.2. */
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "host with its own bridge,   10.0.0.5,   10.0.0.6,   '',       172.17.0.1, UNKNOWN, true",
        "host of the container,      10.0.0.5,   10.0.0.5,   '',       172.17.0.1, UNKNOWN, false",
        "host with another subnet,   10.0.0.5,   10.0.0.6,   '',       172.18.0.1, UNKNOWN, false",
        "unknown host,               172.17.0.2, 10.0.0.6,   '',       172.17.0.1, UNKNOWN, false",
        "overlay network,            10.0.0.5,   10.0.0.6,   '',       172.17.4.1, UNKNOWN, false",
        "container on another host,  10.0.0.5,   172.17.0.3, 10.0.0.6, 172.17.0.3, DOCKER,  true",
        "container on the same host, 10.0.0.5,   172.17.0.3, 10.0.0.5, 172.17.0.3, DOCKER,  false",
        "the same address,           10.0.0.5,   172.17.0.2, 10.0.0.6, 172.17.0.2, UNKNOWN, true",
        "two load balancers,         10.0.0.5,   172.17.0.3, 10.0.0.6, 172.17.0.3, UNKNOWN, false",
        "member behind a balancer,   10.0.0.5,   172.17.0.1, '',       172.17.0.1, UNKNOWN, false"
    })
    void aLocalBridgeHidesOnlyTheContainersOfOtherHosts(
            String name,
            String seenAs,
            String own,
            String ownSeenAs,
            String onSubnet,
            ContainerNat place,
            boolean hidden) {
        var local = List.of(new LocalBridges.Subnet(own, 32), new LocalBridges.Subnet(onSubnet, 16));
        assertEquals(hidden, new LocalBridges(own, ownSeenAs).hides("172.17.0.2", seenAs, local, place), name);
    }
}
