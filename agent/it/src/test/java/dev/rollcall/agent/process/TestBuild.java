package dev.rollcall.agent.process;

/** The settings that all tests of a build share. */
public final class TestBuild {
    /** The seed of every random choice. Maven prints it, and {@code -Dtest.seed} repeats it. */
    public static final long SEED = Long.getLong("test.seed", 1);

    /** Whether all long tests run, each in its long form: {@code -Pfull}. */
    public static final boolean FULL = "all".equals(System.getProperty("test.long"));

    /** Whether the tests of every CI run fail if they cannot run, instead of being skipped. */
    public static final boolean CI = Boolean.getBoolean("test.ci");

    /** Whether only the {@link Smoke} tests run, long ones included. */
    public static final boolean SMOKE = Boolean.getBoolean("test.smoke");

    private TestBuild() {}

    /** How often a test repeats its work: in its short form, or with {@code -Pfull}. */
    public static int rounds(int inShortForm, int inLongForm) {
        return FULL ? inLongForm : inShortForm;
    }
}
