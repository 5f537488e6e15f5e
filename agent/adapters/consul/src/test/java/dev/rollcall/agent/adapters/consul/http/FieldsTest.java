package dev.rollcall.agent.adapters.consul.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.adapters.consul.http.ConsulFixture.Response;
import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each field and parameter of Consul's API is obeyed, refused with a reason, or harmless to ignore. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FieldsTest {
    private static final String REGISTER = "/v1/agent/service/register";

    private final ConsulFixture agent = new ConsulFixture();

    @AfterAll
    void close() {
        agent.close();
    }

    private Response put(String path, String body) {
        return agent.put(path, body.replace('\'', '"'));
    }

    private static ServiceDefinition service(String fields) {
        String body = ("{'Name':'w'" + (fields.isEmpty() ? "" : ",") + fields + "}").replace('\'', '"');
        return ServiceBody.parse(JsonBody.parse(Buffer.buffer(body)), "n1");
    }

    /** Compares definitions without and with a field. The expectation is obeyed, ignored, or a part of the error. */
    private static void assertEffect(String without, String with, String expected) {
        switch (expected) {
            case "obeyed" -> assertNotEquals(service(without), service(with));
            case "ignored" -> assertEquals(service(without), service(with));
            default -> {
                String error = String.valueOf(assertThrows(InvalidServiceException.class, () -> service(with))
                        .getMessage());
                assertTrue(error.contains(expected), error);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'ID':'a'                                 | obeyed
            'Tags':['a']                             | obeyed
            'Port':1                                 | obeyed
            'Address':'10.0.0.1'                     | obeyed
            'TaggedAddresses':{'wan':{'Port':1}}     | obeyed
            'Meta':{'a':null}                        | obeyed
            'Weights':{'Passing':2,'Warning':1}      | obeyed
            'Locality':{'Region':'r'}                | obeyed
            'Locality':{'Zone':'z'}                  | obeyed
            'EnableTagOverride':true                 | obeyed
            'Check':{'TTL':'1s'}                     | obeyed
            'Checks':[{'TTL':'1s'}]                  | obeyed
            'Kind':'typical'                         | ignored
            'Token':'t'                              | ignored
            'Namespace':'default','Partition':''     | ignored
            'Datacenter':'dc1','ContentHash':'1'     | ignored
            'CreateIndex':1,'ModifyIndex':2          | ignored
            'Weights':{'Passing':0,'Warning':0}      | ignored
            'Check':{'Interval':'0s','Name':''}      | ignored
            'Ports':[],'SocketPath':'','Future':0    | ignored
            'Connect':{'Native':false}               | ignored
            'Proxy':{'Mode':'','Expose':{}}          | ignored
            'Kind':'mesh-gateway'                    | service mesh
            'Connect':{'Native':true}                | service mesh
            'Connect':{'SidecarService':{}}          | service mesh
            'Proxy':{'DestinationServiceName':'a'}   | service mesh
            'Ports':[{'Name':'http','Port':80}]      | exactly one as Default
            'Ports':[{'Port':80,'Default':true}]     | its own Name
            'SocketPath':'/run/a','Port':80          | cannot be combined
            'PeerName':'p'                           | PeerName is not supported
            'Namespace':'team'                       | Namespace is not supported
            'Partition':'p'                          | Partition is not supported
            'Weights':{'Passing':0,'Warning':1}      | Invalid Weights
            'Tags':['a'],'tags':['b']                | is repeated
            'Check':{'TTL':'1s'},'Check':{}          | is given twice
            'Weights':{'Passing':-1}                 | Invalid Weights
            'Weights':{'Passing':1,'Warning':65536}  | Invalid Weights
            'Weights':{'Pasing':2}                   | unknown field "Pasing"
            'Chek':{'TTL':'1s'}                      | "Chek": did you mean Check?
            """)
    void serviceFields(String field, String expected) {
        assertEffect("", field, expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            TTL  | 'CheckID':'a'                           | obeyed
            TTL  | 'ID':'a'                                | obeyed
            TTL  | 'Name':'a'                              | obeyed
            TTL  | 'Notes':'a'                             | obeyed
            TTL  | 'Status':'passing'                      | obeyed
            TTL  | 'DeregisterCriticalServiceAfter':'1h'   | obeyed
            HTTP | 'Timeout':'1s'                          | obeyed
            HTTP | 'Method':'HEAD'                         | obeyed
            HTTP | 'Header':{'A':['b']}                    | obeyed
            HTTP | 'Body':'a'                              | obeyed
            HTTP | 'DisableRedirects':true                 | obeyed
            HTTP | 'TLSSkipVerify':true                    | obeyed
            HTTP | 'TLSServerName':'db.example'            | obeyed
            HTTP | 'SuccessBeforePassing':2                | obeyed
            HTTP | 'FailuresBeforeCritical':10             | obeyed
            HTTP | 'FailuresBeforeWarning':1               | obeyed
            TCP  | 'TCPUseTLS':true                        | obeyed
            GRPC | 'GRPCUseTLS':true                       | obeyed
            HTTP | 'Timeout':'0s'                          | ignored
            HTTP | 'Timeout':0,'TTL':'0s'                  | ignored
            HTTP | 'UDP':'','ScriptArgs':[],'Script':null  | ignored
            Args | 'ScriptArgs':[]                         | ignored
            TTL  | 'DeregisterCriticalServiceAfter':-1     | ignored
            TTL  | 'Interval':'1s','Timeout':'1s'          | ignored
            TTL  | 'Shell':'/bin/sh','H2PingUseTLS':true   | ignored
            TTL  | 'ServiceID':'w','Token':'t'             | ignored
            TTL  | 'OutputMaxSize':100                     | ignored
            TCP  | 'Method':'GET','TLSSkipVerify':true     | ignored
            HTTP | 'TTL':'1s'                              | HTTP and TTL
            HTTP | 'TCP':'127.0.0.1:1'                     | HTTP and TCP
            TTL  | 'Script':'true'                         | Script is not supported
            TTL  | 'UDP':'127.0.0.1:1'                     | UDP is not supported
            TTL  | 'H2PING':'127.0.0.1:1'                  | H2PING is not supported
            Args | 'DockerContainerID':'-a'                | the name of a container
            TTL  | 'DockerContainerID':'a'                 | and Args
            TTL  | 'OSService':'a'                         | OSService is not supported
            TTL  | 'AliasNode':'a'                         | AliasNode is not supported
            TTL  | 'AliasService':'a'                      | AliasService is not supported
            HTTP | 'ProxyHTTP':'a'                         | ProxyHTTP is not supported
            GRPC | 'ProxyGRPC':'a'                         | ProxyGRPC is not supported
            TTL  | 'Namespace':'team'                      | Namespace is not supported
            HTTP | 'Timout':'1s'                           | unknown field "Timout"
            """)
    void checkFields(String type, String field, String expected) {
        String check = "'Check':{"
                + switch (type) {
                    case "TTL" -> "'TTL':'1m'";
                    case "HTTP" -> "'HTTP':'https://127.0.0.1:1/','Interval':'1s'";
                    case "Args" -> "'Args':['true'],'Interval':'1s'";
                    default -> "'" + type + "':'127.0.0.1:1','Interval':'1s'";
                };
        assertEffect(check + "}", check + "," + field + "}", expected);
    }

    @Test
    void acceptsLargeRegistrations() {
        String tags = IntStream.range(0, 65)
                .mapToObj(i -> "'" + i + "x".repeat(600) + "'")
                .collect(Collectors.joining(","));
        String checks = "{'TTL':'48h'},".repeat(19) + "{'TCP':'127.0.0.1:1','Interval':'24h','Timeout':'0s'}";
        Response response = put(REGISTER, "{'Name':'large','Tags':[" + tags + "],'Checks':[" + checks + "]}");
        assertEquals(200, response.status(), response.body()::toString);
        assertEquals(
                65,
                agent.get("/v1/agent/service/large")
                        .object()
                        .getJsonArray("Tags")
                        .size());
    }

    @Test
    void numbersCheckBeforeChecks() {
        List<CheckDefinition> checks = service("'Checks':[{'TTL':'1s','Name':'b'}],'Check':{'TTL':'1s','Name':'a'}")
                .checks();
        assertEquals(
                List.of("service:w:1=a", "service:w:2=b"),
                checks.stream().map(check -> check.id() + "=" + check.name()).toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            agent/service/register                  | {'Name':'x','Chek':{'TTL':'1s'}}
            agent/service/register                  | {'Name':'x','Namespace':'staging'}
            agent/service/register                  | {'Name':'x','Connect':{'Native':true}}
            agent/service/register                  | {'Name':'x','Check':{'TTL':'1s','Script':'true'}}
            agent/service/register                  | {'Name':'x','Check':{'TTL':'1s','FailuresBeforeWarning':2}}
            agent/service/register?ns=staging       | {'Name':'x'}
            agent/service/register?dry-run=true     | {'Name':'x'}
            agent/service/register?note=a           | {'Name':'x'}
            agent/check/register                    | {'Name':'x','TTL':'1s','ServceID':'kept'}
            agent/check/update/service:kept         | {'Status':'critical','Note':'a'}
            agent/check/fail/service:kept?ns=a      | ``
            agent/service/deregister/kept?ap=a      | ``
            agent/maintenance?enable=true&service=x | ``
            catalog/register                        | {'Node':'x','Address':'10.0.0.1','Locality':{'Zone':'a'}}
            """)
    void aChangeIsObeyedWholeOrRefused(String path, String body) {
        put(REGISTER, "{'Name':'kept','Check':{'TTL':'1h','Status':'passing'}}");

        assertEquals(400, put("/v1/" + path, body).status());

        assertEquals(404, agent.get("/v1/agent/service/x").status());
        assertEquals(200, agent.get("/v1/agent/health/service/id/kept").status());
    }

    @Test
    void changesTakeTheDefaultOptionsOfClients() {
        String options = "?dc=dc1&ns=default&partition=&wait=5000ms&stale=1&token=&replace-existing-checks=true";
        assertEquals(200, put(REGISTER + options, "{'Name':'options'}").status());
    }

    @Test
    void theCatalogOfAnotherDatacenterIsNotThisOne() {
        String node = "{'Node':'there','Address':'10.0.0.1'}";
        assertEquals(500, put("/v1/catalog/register?dc=west", node).status());
        assertEquals(500, put("/v1/catalog/deregister?dc=west", node).status());
        assertEquals("null", agent.get("/v1/catalog/node/there").body().toString());
    }

    @Test
    void aStoredTableOfFormerCheckNumbersIsHarmless() {
        InstanceDetails details = InstanceDetails.NONE.withAttributes(
                ServiceAttributes.NONE.withConsulExtension("{\"renumbered\":{\"2\":1}}"));
        agent.put(ConsulFixture.instance("former", "a", Status.PASSING, List.of(), Map.of())
                .withDetails(details));

        assertEquals(1, agent.get("/v1/health/service/former?passing").array().size());
    }

    @Test
    void nodeHasTheAddressOfItsAgent() {
        put(REGISTER, "{'Name':'far','Address':'10.1.1.1'}");
        JsonObject entry = agent.get("/v1/catalog/service/far").array().getJsonObject(0);
        assertEquals("10.0.0.9", entry.getString("Address"));
        assertEquals("10.1.1.1", entry.getString("ServiceAddress"));
        assertEquals(
                "10.0.0.9",
                agent.get("/v1/catalog/node/n1").object().getJsonObject("Node").getString("Address"));
    }

    @Test
    void readsLargeBodiesThatAreDeclaredAsForms() {
        RequestOptions options = new RequestOptions()
                .setMethod(HttpMethod.PUT)
                .setHost("127.0.0.1")
                .setPort(agent.server.actualPort())
                .setURI(REGISTER)
                .putHeader("Content-Type", "application/x-www-form-urlencoded");
        String body = "{\"Name\":\"cpu\",\"Meta\":{\"limit\":\"50%\"}" + " ".repeat(100_000) + "}";
        assertEquals(200, Await.value(agent.send(options, Buffer.buffer(body))).status());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ns=default&partition=default&peer=  | 200
            token=t&cached&merge-central-config | 200
            consistent                          | 200
            stale&max_stale=1s                  | 200
            _=1700000000&ts=1&nocache=1         | 200
            max_stale=soon                      | 400
            stale&consistent                    | 400
            ns=team                             | 400
            ns=*                                | 400
            ns=default&ns=team                  | 400
            namespace=team                      | 400
            partition=p                         | 400
            peer=p                              | 400
            sameness-group=g                    | 400
            datacenter=west                     | 400
            tags=primary                        | 400
            pasing                              | 400
            node_meta=a:b                       | 400
            """)
    void queryParameters(String query, int status) {
        assertEquals(status, agent.get("/v1/health/service/w?" + query).status());
    }

    @Test
    void nearListsTheInstancesOfANodeFirst() {
        agent.put("near", "a", Status.PASSING);
        put(REGISTER, "{'Name':'near'}");
        Map.of("", "n1", "?near=_agent", "n1", "?near=n2", "n2")
                .forEach((query, first) -> assertEquals(
                        first,
                        agent.get("/v1/catalog/service/near" + query)
                                .array()
                                .getJsonObject(0)
                                .getString("Node")));
    }

    @Test
    void filtersTheServicesOfANode() {
        put(REGISTER, "{'Name':'one'}");
        put(REGISTER, "{'Name':'two'}");
        String query = "/n1?filter=Service==two";
        assertEquals(
                Set.of("two"),
                agent.get("/v1/catalog/node" + query)
                        .object()
                        .getJsonObject("Services")
                        .fieldNames());
        assertEquals(
                1,
                agent.get("/v1/catalog/node-services" + query)
                        .object()
                        .getJsonArray("Services")
                        .size());
    }

    @Test
    void filtersMembers() {
        assertEquals(List.of("m1"), agent.filtered("/v1/agent/members", "Tags.role == consul", "Name"));
    }

    @Test
    void wanListsOnlyServers() {
        assertEquals(1, agent.get("/v1/agent/members?wan=1").array().size());
    }

    @Test
    void reportsReachEveryCheckWithTheirId() {
        put(REGISTER, "{'Name':'a','Check':{'CheckID':'shared','TTL':'1m','Status':'passing'}}");
        put(REGISTER, "{'Name':'b','Check':{'CheckID':'shared','TTL':'1m','Status':'passing'}}");
        put("/v1/agent/check/fail/shared", "");
        assertEquals(503, agent.get("/v1/agent/health/service/id/a").status());
        assertEquals(503, agent.get("/v1/agent/health/service/id/b").status());
    }

    @Test
    void idsStayTextInHeaders() {
        Response response = agent.get("/v1/agent/health/service/id/a%0D%0Ab");
        assertEquals(404, response.status());
        assertEquals("ServiceId a??b not found", response.headers().get("X-Consul-Reason"));
    }
}
