package dev.rollcall.agent.storeclient;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatusMessageTest {
    @ParameterizedTest
    @CsvSource({"a%20b, a b", "%C3%a4%25, \u00e4%", "100%, 100%", "%zz%4, %zz%4", "%24%5C, $\\"})
    void decodesEscapesAndKeepsOtherPercentSigns(String header, String text) {
        assertEquals(text, StatusMessage.decode(header));
    }
}
