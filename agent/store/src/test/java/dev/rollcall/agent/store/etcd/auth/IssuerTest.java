package dev.rollcall.agent.store.etcd.auth;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.tls.ClusterTls;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Holding;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.auth.AuthRows;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.TrustState;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests for certificates, with whatever a caller can put into them. */
class IssuerTest {
    private static final long NOW_MS = 1_800_000_000_000L;

    private final Random random = new Random(Long.getLong("test.seed", 1));
    private final HolderKey key = HolderKey.create();
    private final TrustState trust = AuthState.EMPTY
            .with(List.of(AuthRows.of(Issuer.authority(null, 1, Issuer.DEFAULT_SECONDS, NOW_MS))))
            .trust();

    private X509Certificate issue(HolderKind kind, String name, ByteString publicKey, List<String> hosts)
            throws CertificateException {
        Holding holding =
                Holding.newBuilder().setAddress("10.0.0.4").setExpiresMs(NOW_MS).build();
        Enrollment holder = Holders.command(
                        Invitation.newBuilder().setKind(kind).build(), Holders.name(name), publicKey, holding)
                .getEnrollment();
        byte[] chain = Issuer.chain(trust, holder, holding, hosts).getBytes(StandardCharsets.US_ASCII);
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(chain));
    }

    private String text() {
        List<String> parts = List.of(
                "a",
                "Z9",
                ".",
                "-",
                "_",
                "@",
                "10.0.0.1",
                "256",
                "::",
                "%eth0",
                ",CN=root",
                "*",
                " ",
                "\0",
                "é",
                "x".repeat(61));
        return random.ints(random.nextInt(5), 0, parts.size())
                .mapToObj(parts::get)
                .collect(Collectors.joining());
    }

    @Test
    void certifiesExactlyTheKeyOfARequestOrRefusesIt() throws Exception {
        int refused = 0;
        for (int run = 0; run < 200; run++) {
            byte[] sent = Arrays.copyOf(
                    key.publicKey(), key.publicKey().length + (random.nextInt(4) == 0 ? random.nextInt(-90, 9) : 0));
            sent[random.nextInt(Math.min(sent.length, 40))] = (byte) random.nextInt();
            try {
                assertArrayEquals(
                        sent,
                        issue(HolderKind.HOST, "app", ByteString.copyFrom(sent), List.of())
                                .getPublicKey()
                                .getEncoded());
            } catch (EtcdException e) {
                assertTrue(e.text().startsWith("rollcall: the public key is not valid"), e::text);
                refused++;
            }
        }
        assertTrue(refused > 0);
    }

    @ParameterizedTest
    @CsvSource({"EC,384", "RSA,1024"})
    void refusesOtherKindsOfKeys(String algorithm, int bits) throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(bits);
        ByteString other =
                ByteString.copyFrom(generator.generateKeyPair().getPublic().getEncoded());
        assertThrows(EtcdException.class, () -> Issuer.publicKey(other));
    }

    @Test
    void givesTheNamesOfARequestOnlyToAVoter() throws Exception {
        for (int run = 0; run < 200; run++) {
            HolderKind kind = HolderKind.forNumber(random.nextInt(2));
            String name = text();
            List<String> hosts = Stream.concat(
                            Stream.of(ClusterTls.VOTER_NAME),
                            Stream.generate(this::text).limit(random.nextInt(100)))
                    .toList();
            try {
                X509Certificate issued = issue(kind, name, ByteString.copyFrom(key.publicKey()), hosts);
                Set<Object> names = issued.getSubjectAlternativeNames().stream()
                        .map(each -> each.get(1))
                        .collect(Collectors.toSet());
                String user = (kind == HolderKind.VOTER ? "voter:" : "host:") + name;
                assertEquals(
                        "CN=" + user.substring(0, Math.min(64, user.length())) + ",O=rollcall",
                        issued.getSubjectX500Principal().getName());
                assertEquals(-1, issued.getBasicConstraints());
                assertEquals(kind == HolderKind.VOTER, names.contains(ClusterTls.VOTER_NAME));
                assertTrue(
                        kind == HolderKind.VOTER
                                || names.equals(Set.of("10.0.0.4", "localhost", "127.0.0.1", "0:0:0:0:0:0:0:1")),
                        names::toString);
            } catch (EtcdException e) {
                assertTrue(e.text().contains("is not a valid name"), e::text);
            }
        }
    }
}
