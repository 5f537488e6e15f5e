package dev.rollcall.registry.platform.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HttpUrlTest {
    @ParameterizedTest
    @CsvSource({
        "http://my_app_1:2380, my_app_1, http://my_app_1:2380",
        "http://my_app_1.my_net:2380/, my_app_1.my_net, http://my_app_1.my_net:2380",
        "http://4f5e6d7c8b9a:2380, 4f5e6d7c8b9a, http://4f5e6d7c8b9a:2380",
        "http://n1.1st:2380, n1.1st, http://n1.1st:2380",
        "http://n1.example.:2380, n1.example., http://n1.example.:2380",
        "HTTP://Box-7.Lan:2380, Box-7.Lan, http://Box-7.Lan:2380",
        "http://münchen.example:2380, xn--mnchen-3ya.example, http://xn--mnchen-3ya.example:2380",
        "http://[::1]:2380, ::1, http://[::1]:2380",
        "http://[fe80::1%eth0]:2380, fe80::1%eth0, http://[fe80::1%25eth0]:2380",
        "http://[fe80::1%25eth0]:2380, fe80::1%eth0, http://[fe80::1%25eth0]:2380",
    })
    void parsesHosts(String text, String host, String published) throws ConfigException {
        HttpUrl url = HttpUrl.parse(text);
        assertEquals(host, url.host());
        assertEquals(2380, url.port());
        assertEquals(published, url.toString());
        assertEquals(url, HttpUrl.of(published));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "n1:2380",
                "http:n1:2380",
                "http://",
                "http://:2380",
                "http://n1",
                "http://n1:",
                "http://n1:+1",
                "http://n1:65536",
                "http://n1:2380//",
                "http://n1:2380/x",
                "http://n1:2380?x",
                "http://n1:2380#x",
                "http://me@n1:2380",
                "http://a b:2380",
                "http://::1:2380",
                "http://[n1]:2380",
                "http://[::1:2380"
            })
    void refusesMalformedUrls(String text) {
        ConfigException error = assertThrows(ConfigException.class, () -> HttpUrl.parse(text));
        assertEquals("'" + text + "' is not of the form http://host:port", error.line());
    }

    @Test
    void comparesListsIgnoringOrderAndCase() {
        assertTrue(HttpUrl.same(List.of("http://N1:1", "http://n1:2"), List.of("http://n1:2", "http://n1:1")));
        assertFalse(HttpUrl.same(List.of("http://n1:1"), List.of("http://n1:1", "http://n1:2")));
        assertFalse(HttpUrl.same(List.of("http://n1:1"), List.of("http://n1:2")));
    }
}
