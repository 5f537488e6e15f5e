package dev.rollcall.client.syntax;

import java.net.IDN;

/** Validates host names and their labels. */
public final class HostNames {
    /** Maximum length of a DNS label. */
    public static final int MAX_LABEL_LENGTH = 63;

    private static final int MAX_HOST_LENGTH = 253;

    private HostNames() {}

    /** Whether the text is a valid lower-case DNS label. */
    public static boolean isLabel(String text) {
        int length = text.length();
        if (length == 0 || length > MAX_LABEL_LENGTH || text.charAt(0) == '-' || text.charAt(length - 1) == '-') {
            return false;
        }
        for (int i = 0; i < length; i++) {
            char c = text.charAt(i);
            if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '-') {
                return false;
            }
        }
        return true;
    }

    /**
     * Validates a host without brackets and returns it in ASCII.
     *
     * @param what name of the value in the error message
     * @throws IllegalArgumentException if it is neither a host name nor an IP address
     */
    public static String require(String what, String host) {
        boolean plain = hasOnlyHostCharacters(host);
        String ascii = plain ? host : toAscii(host);
        if (ascii.isEmpty()
                || ascii.length() > MAX_HOST_LENGTH + (ascii.endsWith(".") ? 1 : 0)
                || !(plain || hasOnlyHostCharacters(ascii))) {
            throw new IllegalArgumentException(what + " '" + host
                    + "' is neither a host name nor an IP address (no scheme, no port, no brackets)");
        }
        boolean ipv6 = ascii.indexOf(':') >= 0;
        if (ipv6 && ascii.indexOf(':') == ascii.lastIndexOf(':')) {
            throw new IllegalArgumentException(what + " '" + host + "' must be given without a port");
        }
        return ascii;
    }

    private static String toAscii(String host) {
        if (host.chars().allMatch(c -> c < 128)) {
            return host;
        }
        try {
            return IDN.toASCII(host, IDN.ALLOW_UNASSIGNED);
        } catch (IllegalArgumentException notAName) {
            return "";
        }
    }

    /** Each copy of an instance checks its addresses, so this allocates nothing. */
    private static boolean hasOnlyHostCharacters(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (!isHostCharacter(text.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    private static boolean isHostCharacter(int c) {
        return (c >= 'a' && c <= 'z')
                || (c >= 'A' && c <= 'Z')
                || (c >= '0' && c <= ':')
                || c == '.'
                || c == '-'
                || c == '_'
                || c == '%';
    }
}
