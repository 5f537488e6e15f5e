package dev.rollcall.registry.platform.settings;

/**
 * An invalid flag, variable or configuration file. The message is one line that names the error and its fix; the process
 * exits with code 2.
 */
public final class ConfigException extends Exception {
    public ConfigException(String message) {
        super(message);
    }

    /** The message for the operator; never null. */
    public String line() {
        return String.valueOf(getMessage());
    }
}
