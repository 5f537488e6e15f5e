package dev.rollcall.examples.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Console output: log lines, and below them a table that is updated in place. If the output is not a terminal, each
 * table is printed in sequence.
 */
final class Terminal {

    /** Whether the table is updated in place. */
    final boolean terminal = isTerminal();

    private final PrintStream out;
    private List<String> table = List.of();

    Terminal(PrintStream out) {
        this.out = out;
    }

    /** Prints a line. */
    synchronized void print(String line) {
        clearTable();
        out.println(line);
        drawTable();
    }

    /** Replaces the table. */
    synchronized void showTable(List<String> lines) {
        clearTable();
        table = lines;
        drawTable();
        if (!terminal) {
            table = List.of();
        }
    }

    private void clearTable() {
        if (terminal && !table.isEmpty()) {
            out.print("\r\033[" + table.size() + "A\033[J");
        }
    }

    private void drawTable() {
        table.forEach(out::println);
        out.flush();
    }

    private static boolean isTerminal() {
        try {
            String target = Files.readSymbolicLink(Path.of("/proc/self/fd/1")).toString();
            return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty") || target.equals("/dev/console");
        } catch (IOException | UnsupportedOperationException noProcFileSystem) {
            return false;
        }
    }
}
