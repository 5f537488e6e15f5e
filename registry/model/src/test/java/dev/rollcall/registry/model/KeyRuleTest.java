package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class KeyRuleTest {
    private static KeyRule adopt(String prefix, String format, String service, String... services) {
        return new KeyRule(false, prefix, KeyFormat.parse(format), service, List.of(services), "");
    }

    private static String read(KeyRule rule, String key, String value) {
        try {
            ServiceInstance one = rule.instanceOf(key, value.replace('\'', '"'));
            String stored = InstanceRecord.encode(one).encode();
            assertEquals(one, InstanceRecord.decode(InstanceRecord.instanceKey(one.service(), one.id()), stored));
            return one.registeredName() + " " + one.hostPort() + " " + one.weight() + " " + one.ports() + " "
                    + one.tags();
        } catch (InvalidServiceException skipped) {
            return String.valueOf(skipped.getMessage());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            go-zero     | 10.0.0.5:8080                                            | web 10.0.0.5:8080 100 {grpc=8080} []
            go-zero     | [::1]:80                                                 | web [::1]:80 100 {grpc=80} []
            etcd-naming | {'Op':0,'Addr':'h:1','Metadata':null}                    | web h:1 100 {grpc=1} []
            etcd-naming | {'addr':'h:1','Metadata':{'weight':5,'tags':['a']}}      | web h:1 5 {grpc=1} [a]
            etcd-naming | {'Addr':'h:1','Metadata':'text'}                         | web h:1 100 {grpc=1} []
            kratos      | {'name':'web','version':'v2','metadata':null,'endpoints':['http://h:1','grpc://h:2?isSecure=true','grpc://other:3']} | web h:1 100 {http=1, grpcs=2} [v2]
            kitex       | {'network':'tcp','address':'h:1','weight':10,'tags':null} | web h:1 100 {} []
            kitex       | {'address':'h:1','weight':25,'tags':{'idc':'a','new':''}} | web h:1 250 {} [idc=a, new]
            kitex       | {'address':'h:1','weight':-1}                            | web h:1 100 {} []
            plain       | https://user:secret@h/path                               | web h:443 100 {https=443} []
            plain       | secret                                                   | the value is neither host:port nor a URL with a host and a port
            plain       | h:65536                                                  | the value is neither host:port nor a URL with a host and a port
            kitex       | ['secret']                                               | the value is not a JSON object
            kitex       | {'address' 'secret'}                                     | the value is not a JSON object (line 1, column 12)
            etcd-naming | {}                                                       | Addr has to be set
            kratos      | {'endpoints':[]}                                         | it has no endpoint
            kratos      | {'name':'payments','endpoints':['http://h']}             | the value names another service than its key, so Kratos ignores it too
            """)
    void readsEachFormat(String format, String value, String expected) {
        assertEquals(expected, read(adopt("all/", format, ""), "all/web/1", value + "\n"));
    }

    @Test
    void keysRegisterOnlyWhatTheRuleNames() {
        assertTrue(
                read(adopt("a.rpc/", "go-zero", "a"), "a.rpc/payments/1", "h:1").startsWith("a "));
        KeyRule some = adopt("all/", "plain", "", "web", "team-*");
        assertTrue(read(some, "all/Team-a/http://h:1", "h:1").startsWith("Team-a "));
        assertTrue(read(some, "all/payments/1", "h:1").contains("does not name the service payments"));
        assertTrue(read(adopt("all/", "go-zero", ""), "all/a/b/1", "h:1").contains("--as NAME"));
        assertTrue(read(some, "all/web/1", "0.0.0.0:1").contains("wildcard"));
        assertThrows(InvalidServiceException.class, () -> adopt("rollcall/endpoints/", "etcd-naming", ""));
    }

    @ParameterizedTest
    @EnumSource(KeyFormat.class)
    void readsWhatItPublishes(KeyFormat format) {
        ServiceInstance endpoint = ServiceInstance.builder("web", "w1", new AgentIdentity("a", 1))
                .address("fd00::1", 80)
                .build();
        String value = format.encode(endpoint, "web");
        String key = PublishedKey.of("all/web/", "w1", value, 7);
        ServiceInstance read = format.decode("web", key, value);
        assertEquals("[fd00::1]:80 100", read.hostPort() + " " + read.weight());
        assertTrue(PublishedKey.matches(key, value, 7));
        assertFalse(PublishedKey.matches(key, value, 8) || PublishedKey.matches(key, value + " ", 7));
    }

    @ParameterizedTest
    @CsvSource({"tcp, h:1", "grpc, h:2", "http:///up, http://h:1/up", "https://:9/up, https://h:9/up"})
    void checkGoesToTheInstance(String check, String target) {
        KeyRule rule = new KeyRule(false, "a/", KeyFormat.KRATOS, "a", List.of(), check);
        assertEquals(List.of(rule), KeyRule.decode(KeyRule.encode(List.of(rule))));
        ServiceInstance instance = rule.instanceOf("a/1", "{\"endpoints\":[\"http://h:1\",\"grpc://h:2\"]}");
        assertEquals(target, rule.checkOf(instance).target());
        assertThrows(
                InvalidServiceException.class,
                () -> new KeyRule(false, "a/", KeyFormat.PLAIN, "a", List.of(), "http://other:1/"));
    }
}
