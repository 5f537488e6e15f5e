package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.vertx.core.json.JsonObject;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NamedPortsTest {
    private static String portsOfRecord(String fields) {
        String record = "{'service':'a','id':'b','address':'h','status':'passing','agent':{'id':'n'}," + fields + "}";
        return InstanceRecord.decode(InstanceRecord.instanceKey("a", "b"), record.replace('\'', '"'))
                .ports()
                .toString();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        'ports':{'z':1,'A':2,'b':'3','c':0,'':4}             | {z=1, a=2}
        'ports':[80,null],'checkTags':[null,1]               | {}
        'ports':null,'checkTags':7                           | {}
        'consul':{'ports':[{'Name':'Admin_API','Port':81}]}  | {admin_api=81}
        """)
    void recordsOfReleasesAndOtherProgramsStayValid(String fields, String ports) {
        assertEquals(ports, portsOfRecord(fields));
    }

    @Test
    void portsOfADefinitionAreStoredInTheObjectThatACheckerCopies() {
        JsonObject stored = DefinitionJson.encode(
                ServiceDefinition.named("a").port("grpc", 9).build());

        assertEquals("{grpc=9}", portsOfRecord("'consul':" + stored.getString("consul")));
    }

    @Test
    void theirNumberIsLimited() {
        ServiceDefinition.Builder service = ServiceDefinition.named("a");
        IntStream.rangeClosed(1, 32).forEach(port -> service.port("p" + port, port));
        assertThrows(InvalidServiceException.class, () -> service.port("more", 33));
    }
}
