package dev.rollcall.agent.server.config;

/** Format of log lines. */
public enum LogFormat {
    /** Human-readable text. */
    TEXT,
    /** One JSON object per line. */
    JSON
}
