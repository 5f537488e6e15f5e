package dev.rollcall.agent.storeclient.identity;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.ClusterTls;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.UserNames;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32;

/** Converts between an invitation and the line that an operator pastes: {@code rc1.}, then the message and its CRC-32 in Base64. */
public final class InvitationLine {
    private static final String PREFIX = "rc1.";
    private static final int MAX_CHARACTERS = 8_192;
    private static final int HASH_BYTES = 32;
    private static final Pattern LONG_WORD = Pattern.compile("[\\w-]{65}");

    private InvitationLine() {}

    /** Whether a value of {@code --join} is meant as an invitation. An address has a port, and no label that is so long. */
    public static boolean isOne(String text) {
        return text.strip().matches("rc\\d+\\.[^:]*") || LONG_WORD.matcher(text).find();
    }

    public static String encode(InvitationText invitation) {
        byte[] message = invitation.toByteArray();
        ByteBuffer whole =
                ByteBuffer.allocate(message.length + Integer.BYTES).put(message).putInt(checksum(message));
        return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(whole.array());
    }

    private static int checksum(byte[] message) {
        CRC32 crc = new CRC32();
        crc.update(message);
        return (int) crc.getValue();
    }

    /**
     * Reads a line. It may have been wrapped or quoted.
     *
     * @throws IllegalArgumentException with a message for the user, which contains no part of the text
     */
    public static InvitationText parse(String text) {
        String line = text.replaceAll("[\\s\\uFEFF\"']", "");
        if (!line.startsWith(PREFIX) || line.length() > MAX_CHARACTERS) {
            throw new IllegalArgumentException(
                    line.matches("rc\\d+\\..*") && !line.startsWith(PREFIX)
                            ? "the invitation is of a later version: upgrade this program"
                            : "this is no invitation: use the line of 'rollcall invite' that begins with " + PREFIX);
        }
        try {
            ByteBuffer whole = ByteBuffer.wrap(Base64.getUrlDecoder().decode(line.substring(PREFIX.length())));
            byte[] message = new byte[Math.max(0, whole.remaining() - Integer.BYTES)];
            if (message.length > 0 && whole.get(message).getInt() == checksum(message)) {
                InvitationText invitation = InvitationText.parseFrom(message);
                if (invitation.getAuthority().size() == HASH_BYTES
                        && !voters(invitation).isEmpty()) {
                    return invitation;
                }
            }
        } catch (IllegalArgumentException | InvalidProtocolBufferException damaged) {
            // Their messages can quote the text.
        }
        throw new IllegalArgumentException("the invitation is cut off or mistyped: copy its whole line again");
    }

    public static String id(InvitationText invitation) {
        return HexFormat.of().formatHex(invitation.getId().toByteArray());
    }

    public static List<StoreEndpoint> voters(InvitationText invitation) {
        return endpoints(invitation.getVotersList());
    }

    /** Leaves out the loopback addresses of voters that also have others. */
    static List<StoreEndpoint> endpoints(List<String> authorities) {
        List<StoreEndpoint> all = authorities.stream()
                .map(each -> StoreEndpoint.parse("https://" + each))
                .toList();
        List<StoreEndpoint> external = all.stream()
                .filter(each -> !HostAddress.isLoopback(each.host()))
                .toList();
        return external.isEmpty() ? all : external;
    }

    /** Returns the TLS with which a key reaches the voters of an invitation. */
    static ClusterTls tls(InvitationText invitation, HolderKey key) {
        Set<String> outside = invitation.getOutsideKeysList().stream()
                .map(InvitationLine::fingerprint)
                .collect(Collectors.toSet());
        return new ClusterTls(key, "", Set.of(fingerprint(invitation.getAuthority())), Set.of(), outside, true);
    }

    private static String fingerprint(ByteString hash) {
        return UserNames.KEY + HexFormat.of().formatHex(hash.toByteArray());
    }
}
