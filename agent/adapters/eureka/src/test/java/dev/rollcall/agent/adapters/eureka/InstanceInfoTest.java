package dev.rollcall.agent.adapters.eureka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.core.store.HostLookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class InstanceInfoTest {

    private static final String GIVEN = """
            {"instanceId":"h:Web_App:80","app":"WEB_APP","hostName":"h","ipAddr":"10.0.0.5","status":"UP","countryId":2,
             "port":{"$":80,"@enabled":"true"},"securePort":{"$":443,"@enabled":"false"},"vipAddress":"Web_App","secureVipAddress":"a,b",
             "homePageUrl":"http://h/","statusPageUrl":"http://h/s","healthCheckUrl":"http://h/h","secureHealthCheckUrl":"https://h/h",
             "appGroupName":"G","asgName":"asg","lastDirtyTimestamp":"1000",
             "dataCenterInfo":{"@class":"com.netflix.appinfo.AmazonInfo","name":"Amazon","metadata":{"instance-id":"i-1"}},
             "metadata":{"zone":"z1","weight":"7","a b":"<&>","empty":""}}""";

    private static JsonObject given(String changes) {
        return new JsonObject(GIVEN).mergeIn(new JsonObject(changes.replace('\'', '"')));
    }

    /** Passes through the encoding of the store. */
    private static ServiceInstance stored(JsonObject given) {
        ServiceInstance instance =
                InstanceInfo.parse(new Fields(given), false, 5).toInstance("10.0.0.5");
        return InstanceRecord.decode(
                InstanceRecord.instanceKey(instance.service(), instance.id()),
                InstanceRecord.encode(instance).encode());
    }

    private static JsonObject shown(ServiceInstance instance) {
        Application application = Application.of(ServiceView.of(instance.service(), 1, List.of(instance)), false);
        return application.instances().get(0).toJson(application.name(), false);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {}                                                                              | 10.0.0.5:80 passing {}
            {'status':'UNKNOWN'}                                                            | 10.0.0.5:80 critical {}
            {'status':'STARTING'}                                                           | 10.0.0.5:80 starting {}
            {'status':'OUT_OF_SERVICE'}                                                     | 10.0.0.5:80 draining {}
            {'securePort':{'$':80,'@enabled':'true'},'metadata':{'secure':'no'}}            | 10.0.0.5:80 passing {https=80}
            {'securePort':{'$':-1,'@enabled':'false'},'metadata':{'a__b$':'1'}}             | 10.0.0.5:80 passing {}
            {'securePort':{'$':8,'@enabled':'true'}}                                        | 10.0.0.5:8 passing {https=8, http=80}
            {'securePort':{'$':8,'@enabled':'true'},'port':{'$':80,'@enabled':'false'}}     | 10.0.0.5:8 passing {}
            {'metadata':{'secure':'true'}}                                                  | 10.0.0.5:80 passing {}
            """)
    void registrationComesBackUnchanged(String changes, String inOtherApis) {
        JsonObject given = given(changes);
        ServiceInstance instance = stored(given);
        assertEquals(inOtherApis, instance.hostPort() + " " + instance.status().text() + " " + instance.ports());
        JsonObject shown = shown(instance);
        given.forEach(field -> assertEquals(field.getValue(), shown.getValue(field.getKey()), field.getKey()));
        JsonObject throughXml = shown(stored(Xml.decode(Xml.encode(shown)).getJsonObject("instance")));
        shown.getJsonObject("metadata").getMap().remove("a b");
        assertEquals(shown, throughXml);
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.9, 127.0.0.1, 10.0.0.9",
        "[fd00::1], 172.17.0.2, fd00::1",
        "known, 172.17.0.2, known",
        "known, 10.0.0.9, 10.0.0.9",
        "unknown, 172.17.0.2, 172.17.0.2",
        "unknown, 0.0.0.0, unknown",
        "unknown, not an address, unknown"
    })
    void addressIsTheOneThatClientsCall(String hostName, String ipAddr, String address) {
        HostLookup hosts = (host, port) -> host.equals("known")
                ? Future.succeededFuture(SocketAddress.inetSocketAddress(port, "10.0.0.9"))
                : Future.failedFuture(new UnknownHostException(host));
        assertEquals(address, new CalledAddress(hosts).of(hostName, ipAddr).await());
    }

    @Test
    void silentNameServerDelaysOnlyTheFirstRegistration() {
        CalledAddress addresses = new CalledAddress((host, port) -> Future.future(never -> {}));
        assertEquals("10.0.0.5", addresses.of("h", "10.0.0.5").await());
        assertEquals("10.0.0.5", addresses.of("h", "10.0.0.5").result());
    }

    @Test
    void repeatedRegistrationsWaitForOneLookup() {
        List<Promise<SocketAddress>> lookups = new ArrayList<>();
        CalledAddress addresses = new CalledAddress((host, port) -> Future.future(lookups::add));
        Future<String> first = addresses.of("h", "10.0.0.5");
        Future<String> repeated = addresses.of("h", "10.0.0.6");
        lookups.get(0).complete(SocketAddress.inetSocketAddress(1, "10.0.0.5"));
        assertEquals(1, lookups.size());
        assertEquals(List.of("10.0.0.5", "h"), List.of(first.await(), repeated.await()));
    }

    @ParameterizedTest
    @CsvSource({
        "/apps/A/one/, 'apps,A,one'",
        "//v2/apps//A/one/status/, 'apps,A,one,status'",
        "/apps/A/http://h:1, 'apps,A,http://h:1'",
        "/apps/A/http:%2F%2Fh:1/metadata, 'apps,A,http://h:1,metadata'",
        "/apps/A//rpc/stock/1/status, 'apps,A,/rpc/stock/1,status'",
        "/instances/a/b, 'instances,a/b'"
    })
    void idKeepsItsSlashes(String path, String segments) {
        assertEquals(segments, String.join(",", InstancePath.segments("/eureka" + path, path.replaceAll("/+", "/"))));
    }

    @Test
    void namesZoneAndWeightReachTheOtherApis() {
        ServiceInstance instance = stored(given("{}"));
        assertEquals(
                "Web_App h:Web_App:80 z1 7",
                instance.registeredName() + " " + instance.registeredId() + " " + instance.zone() + " "
                        + instance.weight());
    }

    @ParameterizedTest
    @CsvSource({"30, 90, 90", "30, 10, 60", "0, 5, 5", "0, 0, 90", "1, 1, 2", "30, 2147483647, 86400"})
    void leaseOutlastsTwoHeartbeats(int renewal, int duration, int ttl) {
        assertEquals(
                ttl,
                stored(given("{'leaseInfo':{'renewalIntervalInSecs':'" + renewal + "','durationInSecs':" + duration
                                + "}}"))
                        .ttlSeconds());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'hostName':null}               | hostName has to be set
            {'ipAddr':''}                   | ipAddr has to be set
            {'dataCenterInfo':{}}           | dataCenterInfo.name has to be set
            {'status':'up and running'}     | status has to be one of
            {'port':{'$':70000}}            | with a number of 0 to 65535
            {'instanceId':'a/status'}       | no path can name
            {'metadata':{'a':{}}}           | metadata.a has to be a string
            """)
    void namesWhatIsWrong(String changes, String message) {
        String error = assertThrows(InvalidServiceException.class, () -> stored(given(changes)))
                .getMessage();
        assertTrue(String.valueOf(error).contains(message), error);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'unknown':1}",
                "{'port':{'$':[]}}",
                "{'app':'OTHER','instanceId':'x'}",
                "{'hostName':''}",
                "{'dataCenterInfo':{'@class':'x'}}"
            })
    void extensionThatAnotherProgramHasWrittenAddsNothing(String extension) {
        ServiceInstance plain = ServiceInstance.builder("web", "w1", new AgentIdentity("a", 1))
                .address("::1", 80)
                .build();
        ServiceAttributes attributes = ServiceAttributes.NONE.withEurekaExtension(extension.replace('\'', '"'));
        JsonObject shown = shown(plain.withDetails(plain.details().withAttributes(attributes)));
        assertEquals(shown(plain), shown.put("homePageUrl", "http://[::1]:80/"));
    }

    @Test
    void metadataStaysTextInXml() {
        JsonObject metadata = JsonObject.of(
                "a:b", "1", "1st", "2", "@x", "3", "$", "<", "x><y", "4", "my_key", "</my_key>&\u0000\r\uD83D\uDE00");
        String xml = Xml.encode(JsonObject.of("metadata", metadata));
        assertEquals(
                JsonObject.of("$", "<", "my_key", "</my_key>&\uFFFD\r\uD83D\uDE00"),
                Xml.decode(xml).getJsonObject("instance").getJsonObject("metadata"));
        assertThrows(InvalidServiceException.class, () -> Xml.decode("<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>"));
    }
}
