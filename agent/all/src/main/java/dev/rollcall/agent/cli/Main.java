package dev.rollcall.agent.cli;

/**
 * Entry point of the agent and its commands.
 *
 * @deprecated run {@code rollcall.jar}, or {@link dev.rollcall.agent.Main}
 */
@Deprecated(since = "0.2.0")
public final class Main {
    private Main() {}

    public static void main(String[] args) {
        dev.rollcall.agent.Main.main(args);
    }
}
