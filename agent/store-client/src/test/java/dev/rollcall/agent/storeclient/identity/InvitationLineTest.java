package dev.rollcall.agent.storeclient.identity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.rollcall.storage.api.InvitationText;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class InvitationLineTest {
    private static final int RUNS = 500;

    private final Random random = new Random(Long.getLong("test.seed", 1));

    private ByteString bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    private InvitationText invitation() {
        List<String> hosts = List.of("10.0.0." + random.nextInt(256), "[fd00::7]", "n1.example.com");
        return InvitationText.newBuilder()
                .setCluster(random.nextLong())
                .setAuthority(bytes(32))
                .setId(bytes(6))
                .setSecret(bytes(16))
                .setKindValue(random.nextInt(4))
                .addAllVoters(random.ints(1 + random.nextInt(7), 0, hosts.size())
                        .mapToObj(i -> hosts.get(i) + ":" + random.nextInt(1, 65_536))
                        .toList())
                .build();
    }

    @Test
    void readsALineHoweverItIsWrapped() {
        for (int run = 0; run < RUNS; run++) {
            InvitationText invitation = invitation();
            StringBuilder line = new StringBuilder(InvitationLine.encode(invitation));
            assertTrue(line.toString().matches("rc1\\.[\\w-]+"), "a shell needs no quotes for it");
            assertTrue(InvitationLine.isOne(line.toString()));
            for (String space : List.of(" ", "\r\n", "\t", "\uFEFF", "\"", "'")) {
                line.insert(random.nextInt(line.length() + 1), space);
            }
            assertEquals(invitation, InvitationLine.parse(line.toString()));
        }
    }

    @Test
    void refusesEveryBeginningOfALine() {
        String line = InvitationLine.encode(invitation());
        for (int length = "rc1.".length(); length < line.length(); length++) {
            assertDamaged(line.substring(0, length));
        }
    }

    @Test
    void refusesAMistypedLineWithoutQuotingIt() {
        for (int run = 0; run < RUNS; run++) {
            StringBuilder line = new StringBuilder(InvitationLine.encode(invitation()));
            // Some bits of the last character have no meaning.
            int at = random.nextInt("rc1.".length(), line.length() - 1);
            char other = (char) random.nextInt('!', 0x2000);
            if (other == line.charAt(at) || random.nextBoolean()) {
                line.deleteCharAt(at);
            } else {
                line.setCharAt(at, other);
            }
            assertDamaged(line.toString());
        }
    }

    @Test
    void refusesAnyOtherMessageWithARightChecksum() {
        for (int run = 0; run < RUNS; run++) {
            InvitationText.Builder wrong = invitation().toBuilder();
            switch (random.nextInt(3)) {
                case 0 -> wrong.setAuthority(bytes(random.nextInt(32)));
                case 1 -> wrong.clearVoters();
                default -> wrong.addVoters("[" + bytes(random.nextInt(20)).toStringUtf8() + ":x");
            }
            assertDamaged(InvitationLine.encode(wrong.build()));
        }
    }

    @Test
    void takesALineWithoutItsStartForNoAddress() {
        String cut = InvitationLine.encode(invitation()).substring(1 + random.nextInt(20));
        assertTrue(InvitationLine.isOne(cut), "the error about an address would quote it");
        assertEquals(
                "this is no invitation: use the line of 'rollcall invite' that begins with rc1.",
                assertThrows(IllegalArgumentException.class, () -> InvitationLine.parse(cut))
                        .getMessage());
    }

    @Test
    void tellsAnAddressAndALaterVersionFromAnInvitation() {
        assertFalse(InvitationLine.isOne("rc1.example.com:2379"));
        assertEquals(
                "the invitation is of a later version: upgrade this program",
                assertThrows(IllegalArgumentException.class, () -> InvitationLine.parse("rc2.AAAA"))
                        .getMessage());
    }

    private static void assertDamaged(String line) {
        assertEquals(
                "the invitation is cut off or mistyped: copy its whole line again",
                assertThrows(IllegalArgumentException.class, () -> InvitationLine.parse(line), line)
                        .getMessage());
    }
}
