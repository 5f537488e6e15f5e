package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.check;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** HTTP status codes for which a check passes, for example {@code 200}, {@code 200-299} or {@code 200,204}. */
public record StatusCodes(List<Range> ranges) {
    /** All 2xx codes. */
    public static final StatusCodes SUCCESS = new StatusCodes(List.of(new Range(200, 299)));

    private static final Pattern RANGE = Pattern.compile("([1-5]\\d\\d)(?:-([1-5]\\d\\d))?");
    private static final int MAX_RANGES = 32;
    private static final String INVALID =
            "check status '%s' is not valid: use codes and ranges such as 200, 200-299 or 200,204";

    /** Codes from {@code first} to {@code last}, both included. */
    public record Range(int first, int last) {}

    public StatusCodes {
        ranges = List.copyOf(ranges);
    }

    /** Parses codes and ranges, separated by commas. */
    public static StatusCodes parse(String text) {
        List<Range> ranges = new ArrayList<>();
        for (String part : text.split(",", MAX_RANGES)) {
            Matcher range = RANGE.matcher(part.strip());
            check(range.matches(), INVALID, text);
            int first = Integer.parseInt(range.group(1));
            int last = range.group(2) == null ? first : Integer.parseInt(range.group(2));
            check(first <= last, INVALID, text);
            ranges.add(new Range(first, last));
        }
        return new StatusCodes(ranges);
    }

    public boolean contains(int code) {
        return ranges.stream().anyMatch(range -> range.first() <= code && code <= range.last());
    }

    /** Returns the text that {@link #parse} accepts. */
    @Override
    public String toString() {
        return ranges.stream()
                .map(range -> range.first() + (range.last() == range.first() ? "" : "-" + range.last()))
                .collect(Collectors.joining(","));
    }
}
