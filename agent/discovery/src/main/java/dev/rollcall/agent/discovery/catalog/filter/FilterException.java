package dev.rollcall.agent.discovery.catalog.filter;

/** Thrown if a filter cannot be parsed. The message contains the position and what was expected there. */
public final class FilterException extends RuntimeException {
    private final int position;
    private final String problem;

    /** @param position position of the first invalid character, counted from 1 */
    public FilterException(int position, String problem) {
        super("filter, character " + position + ": " + problem);
        this.position = position;
        this.problem = problem;
    }

    /** Returns this exception with the position in code points, because some characters are two chars in Java. */
    FilterException in(String filter) {
        int before = Math.min(position - 1, filter.length());
        return new FilterException(filter.codePointCount(0, before) + 1, problem);
    }
}
