package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.model.InvalidServiceException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Splits the path of a request. Clients differ in their slashes, put {@code v2} first, and may leave the slashes of an id unescaped. */
final class InstancePath {
    private static final Pattern WITH_ID =
            Pattern.compile("/+eureka/+(?:v2/+)?(apps/+[^/]+|instances)/(.*?[^/]/+[^/].*?)(/status|/metadata|)");

    private static final Pattern ACTION = Pattern.compile("/*[^/]+/+(status|metadata)/*");

    /** What a path would lose, or take for something else. */
    private static final Pattern AMBIGUOUS =
            Pattern.compile("/+[^/]*/*|[^/]+/+|.*/(status|metadata)/*|(.*/)?\\.\\.?(/.*)?", Pattern.DOTALL);

    private InstancePath() {}

    /**
     * Returns the decoded segments.
     *
     * @param sent the whole path as it was sent
     * @param below the normalized path below {@code /eureka}
     */
    static List<String> segments(String sent, String below) {
        Matcher withId = WITH_ID.matcher(sent);
        Stream<String> parts = withId.matches()
                        && !ACTION.matcher(withId.group(2) + withId.group(3)).matches()
                ? Stream.of(split(withId.group(1)), Stream.of(withId.group(2)), split(withId.group(3)))
                        .flatMap(some -> some)
                : split(below.replaceFirst("^/v2/", ""));
        return parts.map(part -> URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8))
                .toList();
    }

    private static Stream<String> split(String path) {
        return Stream.of(path.split("/", -1)).filter(segment -> !segment.isEmpty());
    }

    /** Refuses an id whose heartbeats would not reach its instance. */
    static void requireAddressable(String id) {
        if (AMBIGUOUS.matcher(id).matches()) {
            throw new InvalidServiceException("no path can name this instanceId: remove its slashes");
        }
    }
}
