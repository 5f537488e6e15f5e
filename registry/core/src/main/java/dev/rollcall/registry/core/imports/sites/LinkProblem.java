package dev.rollcall.registry.core.imports.sites;

import dev.rollcall.registry.model.LinkState;
import java.util.Optional;
import java.util.stream.Stream;

/** Why the copies of a site are not current. */
record LinkProblem(Kind kind, String detail) {
    enum Kind {
        /** This agent does not reach the site. Another agent may. */
        UNREADABLE("cannot read the site: "),
        /** The local store does not accept the copies. */
        UNWRITABLE("cannot store the copies: "),
        /** The link has the wrong credentials or addresses. */
        MISCONFIGURED("");

        /** Encodes the kind in {@link LinkState#problem}. It is stored, and other agents read it, so it must not change. */
        private final String tag;

        Kind(String tag) {
            this.tag = tag;
        }
    }

    /** Reads the problem that an importer has stored. */
    static Optional<LinkProblem> decode(LinkState state) {
        String stored = state.problem();
        return Stream.of(Kind.values())
                .filter(kind -> !stored.isEmpty() && stored.startsWith(kind.tag))
                .findFirst()
                .map(kind -> new LinkProblem(kind, stored.substring(kind.tag.length())));
    }

    /** Returns the value of {@link LinkState#problem}. */
    static String encode(Optional<LinkProblem> problem) {
        return problem.map(one -> one.kind.tag + one.detail).orElse("");
    }

    static boolean isUnreadable(Optional<LinkProblem> problem) {
        return problem.isPresent() && problem.get().kind == Kind.UNREADABLE;
    }
}
