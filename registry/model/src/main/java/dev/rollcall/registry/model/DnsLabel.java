package dev.rollcall.registry.model;

import dev.rollcall.client.syntax.HostNames;

/**
 * Validates service names and instance ids. Each becomes one label of a DNS name (RFC 1035, section 2.3.1, but a label
 * may start with a digit).
 */
public final class DnsLabel {
    /** Maximum length of a DNS label. */
    public static final int MAX_LENGTH = HostNames.MAX_LABEL_LENGTH;

    private DnsLabel() {}

    /** Whether the text is a valid lower-case DNS label. */
    public static boolean isLegal(String text) {
        return HostNames.isLabel(text);
    }

    /**
     * Returns the text if it is a valid label.
     *
     * @param what name of the field for the error message, for example "service name"
     * @throws InvalidServiceException if it is not valid
     */
    public static String require(String what, String text) {
        if (!isLegal(text)) {
            throw new InvalidServiceException(what + " '" + text
                    + "' is not a DNS label: use 1 to 63 of a-z, 0-9 and '-', not starting or ending with '-'");
        }
        return text;
    }
}
