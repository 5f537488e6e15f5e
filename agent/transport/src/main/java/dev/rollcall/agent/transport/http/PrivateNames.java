package dev.rollcall.agent.transport.http;

import dev.rollcall.registry.platform.runtime.Platform;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Host names that cannot be registered in public DNS. Only the agent's own network resolves them.
 *
 * <p>These are names without a dot, and names whose last label is not a public top-level domain, such as {@code
 * <service>.<namespace>} in Kubernetes and {@code <container>.<network>} in Docker. If the namespace has the name of a public
 * top-level domain, such as {@code dev}, the name is not private: {@code rollcall.dev} can be registered.
 */
final class PrivateNames {
    private static final Logger log = LoggerFactory.getLogger(PrivateNames.class);

    /**
     * Reserved suffixes. RFC 6761: localhost, test. RFC 6762: local. RFC 8375: home.arpa. Reserved by ICANN for private
     * use: internal. Never delegated: corp, home. Kubernetes abbreviation of the cluster domain: svc. Except for
     * home.arpa, they are only needed if the list of top-level domains is not available.
     */
    private static final List<String> SUFFIXES =
            List.of(".localhost", ".test", ".local", ".home.arpa", ".internal", ".corp", ".home", ".svc");

    /** Prefix of an internationalised label in ASCII form; the list contains the Unicode form. */
    private static final String PUNYCODE = "xn--";

    /** Loaded on first use. */
    private static final class TopLevelDomains {
        static final Set<String> ALL = read();

        private static Set<String> read() {
            try {
                return Platform.CURRENT.topLevelDomains();
            } catch (IOException e) {
                log.debug("cannot read the JDK's list of top-level domains: {}", e.getMessage());
                return Set.of();
            }
        }
    }

    private PrivateNames() {}

    /**
     * Whether the name is private.
     *
     * @param name in lower case and without a final dot
     */
    static boolean contains(String name) {
        int dot = name.lastIndexOf('.');
        return dot < 0
                ? !name.isEmpty()
                : SUFFIXES.stream().anyMatch(name::endsWith) || !isPublic(name.substring(dot + 1), TopLevelDomains.ALL);
    }

    /** @param topLevelDomains empty if the list is not available */
    static boolean isPublic(String lastLabel, Set<String> topLevelDomains) {
        return topLevelDomains.isEmpty()
                || topLevelDomains.contains(lastLabel)
                || lastLabel.startsWith(PUNYCODE)
                || lastLabel.isEmpty();
    }
}
