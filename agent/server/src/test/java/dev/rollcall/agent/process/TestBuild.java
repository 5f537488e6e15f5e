package dev.rollcall.agent.process;

/** The settings that all tests of a build share. */
final class TestBuild {
    /** The seed of every random choice. Maven prints it, and {@code -Dtest.seed} repeats it. */
    static final long SEED = Long.getLong("test.seed", 1);

    /** Whether all long tests run, each in its long form: {@code -Pfull}. */
    static final boolean FULL = "all".equals(System.getProperty("test.long"));

    /** Whether the tests of every CI run fail if they cannot run, instead of being skipped. */
    static final boolean CI = Boolean.getBoolean("test.ci");

    private TestBuild() {}

    /** How often a test repeats its work: in its short form, or with {@code -Pfull}. */
    static int rounds(int inShortForm, int inLongForm) {
        return FULL ? inLongForm : inShortForm;
    }
}
