package dev.rollcall.client.syntax;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuthorityTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "my_app_1:80|my_app_1|80|my_app_1:80",
                "10.0.0.7:65535|10.0.0.7|65535|10.0.0.7:65535",
                "[10.0.0.7]:80|10.0.0.7|80|10.0.0.7:80",
                "db:0|db|0|db:0",
                "db|db|-1|db",
                "db:|db|-1|db",
                "[::1]|::1|-1|[::1]",
                "[::1]:2379|::1|2379|[::1]:2379",
                "[fe80::1%eth0]:1|fe80::1%eth0|1|[fe80::1%eth0]:1",
                "[fe80::1%25eth0]:1|fe80::1%eth0|1|[fe80::1%eth0]:1",
                "[fe80::1%25]:1|fe80::1%25|1|[fe80::1%25]:1"
            })
    void parsesAndPrints(String text, String host, int port, String printed) {
        assertEquals(new Authority(host, port), Authority.parse(text));
        assertEquals(printed, Authority.parse(text).toString());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''|the host is missing",
                ":80|the host is missing",
                "db|the port is missing",
                "db:x|the port must be a number",
                "db:+80|the port must be a number",
                "db:0|port 0 is out of range: use 1 to 65535",
                "db:65536|port 65536 is out of range: use 1 to 65535",
                "db:4294967376|port 4294967376 is out of range: use 1 to 65535",
                "::1:2379|an IPv6 address needs brackets, as in [::1]:2379",
                "[::1:2379|an IPv6 address needs brackets, as in [::1]:2379",
                "[]:80|the host is missing"
            })
    void saysWhyClientsCannotConnect(String text, String message) {
        var error = assertThrows(
                IllegalArgumentException.class, () -> Authority.parse(text).requirePort());
        assertEquals(message, error.getMessage());
    }
}
