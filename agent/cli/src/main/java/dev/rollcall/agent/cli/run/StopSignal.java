package dev.rollcall.agent.cli.run;

/** The signals that ask a program to stop, and therefore reach it after the drain. */
enum StopSignal {
    INT(2, "VTALRM"),
    QUIT(3, "ALRM"),
    TERM(15, "TERM");

    final int number;

    /** What the launcher sends instead. A JVM cannot handle QUIT, and a shell's background process starts with INT ignored. */
    final String fromLauncher;

    StopSignal(int number, String fromLauncher) {
        this.number = number;
        this.fromLauncher = fromLauncher;
    }
}
