package dev.rollcall.agent.transport.http;

/** Some paths, each with all paths below it. */
public final class PathPrefixes {
    private final String[] prefixes;

    /** @param prefixes without a slash at the end */
    public PathPrefixes(String... prefixes) {
        this.prefixes = prefixes.clone();
    }

    /** @param path has to be normalized */
    public boolean contains(String path) {
        for (String prefix : prefixes) {
            if (path.startsWith(prefix) && (path.length() == prefix.length() || path.charAt(prefix.length()) == '/')) {
                return true;
            }
        }
        return false;
    }
}
