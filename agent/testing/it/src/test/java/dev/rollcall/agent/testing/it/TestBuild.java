package dev.rollcall.agent.testing.it;

/** The settings that all tests of a build share. */
public final class TestBuild {
    /** The seed of every random choice: {@code -Dtest.seed}. */
    public static final long SEED = Long.getLong("test.seed", 1);

    /** Whether tests run in their long form, as in the suites: {@code -Pfull}. */
    public static final boolean FULL = Boolean.getBoolean("test.full");

    /** Whether a test fails if it cannot run, instead of being skipped. */
    public static final boolean CI = Boolean.getBoolean("test.ci");

    private TestBuild() {}

    /** How often a test repeats its work: in its short form, or with {@code -Pfull}. */
    public static int rounds(int inShortForm, int inLongForm) {
        return FULL ? inLongForm : inShortForm;
    }
}
