package dev.rollcall.agent.store.etcd.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.registry.platform.settings.WatchedFile;
import dev.rollcall.storage.auth.Principal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.Base64;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JwtTokensTest {
    private static final Duration TTL = Duration.ofMinutes(1);

    // An RSA key takes seconds to generate.
    private static KeyPair rsaPair;
    private static KeyPair otherRsaPair;

    @TempDir
    Path directory;

    @BeforeAll
    static void generateRsaKeys() throws GeneralSecurityException {
        rsaPair = pair("RSA", 2048);
        otherRsaPair = pair("RSA", 2048);
    }

    private String write(String name, String type, Key key) throws IOException {
        String pem = "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder().encodeToString(key.getEncoded())
                + "\n-----END " + type + "-----\n";
        return Files.writeString(directory.resolve(name), pem).toString();
    }

    private static KeyPair pair(String algorithm, int bits) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        if (bits > 0) {
            generator.initialize(bits);
        }
        return generator.generateKeyPair();
    }

    private static JwtTokens tokens(String method, @Nullable String publicKey, @Nullable String privateKey) {
        return new JwtTokens(new MemberConfig.Jwt(method, file(publicKey), file(privateKey), TTL), () -> 7);
    }

    private static @Nullable WatchedFile<byte[]> file(@Nullable String name) {
        return name == null ? null : new WatchedFile<>("--auth-token", Path.of(name), (path, content) -> content);
    }

    @Test
    void followsReplacedKeys() throws Exception {
        WatchedFile<byte[]> key = Objects.requireNonNull(
                file(write("key", "PRIVATE KEY", pair("EC", 256).getPrivate())));
        JwtTokens tokens = new JwtTokens(new MemberConfig.Jwt("ES256", null, key, TTL), () -> 7);
        String old = issue(tokens);
        Files.writeString(directory.resolve("key"), "-----BEGIN");
        key.refresh();
        assertEquals(new Principal("alice", 7), tokens.verify(old));

        String replaced = write("key", "PRIVATE KEY", pair("EC", 256).getPrivate());
        key.refresh();
        assertNull(tokens.verify(old));
        assertEquals(new Principal("alice", 7), tokens("ES256", null, replaced).verify(issue(tokens)));
    }

    private static String issue(JwtTokens tokens) {
        return tokens.issue("alice", CallContext.INTERNAL).result();
    }

    @ParameterizedTest
    @CsvSource({"RS256, RSA, 2048", "PS384, RSA, 2048", "ES256, EC, 256", "EdDSA, Ed25519, 0"})
    void verifiesWithThePublicKeyAlone(String method, String algorithm, int bits) throws Exception {
        KeyPair pair = algorithm.equals("RSA") ? rsaPair : pair(algorithm, bits);
        String privateKey = write("private", "PRIVATE KEY", pair.getPrivate());
        String publicKey = write("public", "PUBLIC KEY", pair.getPublic());
        JwtTokens verifier = tokens(method, publicKey, null);
        assertEquals(new Principal("alice", 7), verifier.verify(issue(tokens(method, null, privateKey))));
        assertEquals(
                "auth: token signing attempted with verify-only key",
                verifier.issue("alice", CallContext.INTERNAL).cause().getMessage());
    }

    @Test
    void acceptsNoOtherAlgorithmOrKey() throws Exception {
        String one = write("one", "PRIVATE KEY", rsaPair.getPrivate());
        String other = write("other", "PRIVATE KEY", otherRsaPair.getPrivate());
        JwtTokens tokens = tokens("RS256", null, one);
        assertNull(tokens.verify(issue(tokens("RS256", null, other))));
        assertNull(tokens.verify(issue(tokens("PS256", null, one))));
        assertNull(tokens.verify("eyJhbGciOiJub25lIn0.eyJ1c2VybmFtZSI6InJvb3QiLCJyZXZpc2lvbiI6N30."));
        assertNull(tokens.verify("abc.12"));
    }

    @Test
    void signsWithASharedSecret() throws IOException {
        String secret =
                Files.writeString(directory.resolve("secret"), "s".repeat(32)).toString();
        JwtTokens tokens = tokens("HS256", null, secret);
        assertEquals(new Principal("alice", 7), tokens.verify(issue(tokens)));
    }

    @Test
    void refusesKeysThatDoNotFit() throws Exception {
        String rsa = write("rsa", "PRIVATE KEY", rsaPair.getPrivate());
        String other = write("public", "PUBLIC KEY", otherRsaPair.getPublic());
        assertThrows(StartException.class, () -> tokens("ES256", null, rsa));
        assertThrows(StartException.class, () -> tokens("RS256", other, rsa));
        assertThrows(StartException.class, () -> tokens("RS256", null, null));
        assertThrows(StartException.class, () -> tokens("none", null, rsa));
    }
}
