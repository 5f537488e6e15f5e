package dev.rollcall.agent.cli;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.Evidence;
import java.util.List;
import java.util.stream.Stream;

/** Explains why the store does not confirm the records in an agent's list. */
final class UnconfirmedNotes {
    private UnconfirmedNotes() {}

    /** Returns one line for each distinct value of the field {@code unconfirmed}. */
    static List<String> explain(Stream<String> reasons) {
        return reasons.filter(reason -> !reason.isEmpty())
                .distinct()
                .sorted()
                .map(reason -> PlainText.escape("unconfirmed (" + reason + "): " + meaning(reason)))
                .toList();
    }

    private static String meaning(String reason) {
        return Stream.of(Evidence.Reason.values())
                .filter(known -> known.text().equals(reason))
                .map(Evidence.Reason::explanation)
                .findFirst()
                .orElse("the store may have another record");
    }
}
