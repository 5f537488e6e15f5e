package dev.rollcall.agent.server.config;

/** Minimum level of log lines. */
public enum LogLevel {
    DEBUG,
    INFO,
    WARN,
    ERROR
}
