package dev.rollcall.agent.discovery.catalog.filter;

/**
 * A text that calls a checkpoint while a regular expression reads it, so that a match can be aborted. Matching time is
 * linear, but a record may contain a text of a megabyte, and an expression may take microseconds per character.
 */
public final class InterruptibleText implements CharSequence {
    private static final int INTERVAL = 1_024;

    private final String text;
    private final Runnable checkpoint;
    private int reads;

    private InterruptibleText(String text, Runnable checkpoint) {
        this.text = text;
        this.checkpoint = checkpoint;
    }

    /** Returns the text itself if it is short. */
    public static CharSequence of(String text, Runnable checkpoint) {
        return text.length() <= INTERVAL ? text : new InterruptibleText(text, checkpoint);
    }

    @Override
    public int length() {
        return text.length();
    }

    @Override
    public char charAt(int index) {
        if (++reads % INTERVAL == 0) {
            checkpoint.run();
        }
        return text.charAt(index);
    }

    @Override
    public CharSequence subSequence(int start, int end) {
        return text.subSequence(start, end);
    }

    @Override
    public String toString() {
        return text;
    }
}
