package dev.rollcall.agent.config;

/** Minimum level of log lines. */
public enum LogLevel {
    DEBUG,
    INFO,
    WARN,
    ERROR
}
