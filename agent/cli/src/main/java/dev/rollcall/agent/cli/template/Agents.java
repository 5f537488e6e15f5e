package dev.rollcall.agent.cli.template;

import java.io.IOException;
import java.io.InputStream;

/** The agents that send lists, in the order of preference. */
public record Agents(int count, Streams streams) {
    /** Opens event streams. Thread-safe. */
    public interface Streams {
        /**
         * @param agent from 0
         * @throws IOException with a message for the user
         */
        InputStream open(int agent, String path) throws IOException;
    }
}
