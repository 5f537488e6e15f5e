package dev.rollcall.registry.model;

/**
 * Status of one health check, as stored in the instance record.
 *
 * @param id unique among the checks of the instance
 * @param name for people; may be empty
 * @param type protocol of the check, for example {@code http}
 * @param output of a passing check: the first line of the result with which it began to pass; may be empty
 */
public record CheckSummary(String id, String name, String type, Status status, String output) {
    /** Creates a summary without output. */
    public CheckSummary(String id, String name, String type, Status status) {
        this(id, name, type, status, "");
    }
}
