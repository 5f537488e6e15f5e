package dev.rollcall.registry.model;

/**
 * The users behind the changes of an instance, as its agent reports them. Both are empty without authentication.
 *
 * @param registration who has registered the instance, or changed its definition last
 * @param drain who has last started or ended a drain or the maintenance mode, or deregistered the instance
 */
public record InstanceUsers(String registration, String drain) {
    public static final InstanceUsers NONE = new InstanceUsers("", "");

    private static final int MAX_CHARACTERS = 128;

    /** Truncates long names. */
    public InstanceUsers {
        registration = truncated(registration);
        drain = truncated(drain);
    }

    /** Returns a name as records contain it. */
    public static String truncated(String user) {
        return user.length() > MAX_CHARACTERS ? user.substring(0, MAX_CHARACTERS) : user;
    }

    /** Returns {@link #NONE} for empty names, so that instances without users need no memory for them. */
    public static InstanceUsers of(String registration, String drain) {
        return registration.isEmpty() && drain.isEmpty() ? NONE : new InstanceUsers(registration, drain);
    }
}
