package dev.rollcall.registry.platform.settings;

import java.util.regex.Pattern;

/** Tells which files of a directory with YAML are meant to be read. */
public final class FileNames {
    private static final Pattern YAML = Pattern.compile("(?is).*\\.(yaml|yml|json)");
    private static final Pattern LEFTOVER =
            Pattern.compile("(?is)[.#].*|.*~|.*\\.(bak|old|orig|save|swp|tmp|disabled|rpm\\w+|dpkg-\\w+|ucf-\\w+)");

    private FileNames() {}

    /** Whether a name has the extension of YAML or JSON. */
    public static boolean isYaml(String name) {
        return YAML.matcher(name).matches();
    }

    /** Whether a file is hidden, or what editors and package managers leave behind. */
    public static boolean isLeftover(String name) {
        return LEFTOVER.matcher(name).matches();
    }
}
