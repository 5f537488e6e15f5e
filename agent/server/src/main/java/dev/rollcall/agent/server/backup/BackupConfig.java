package dev.rollcall.agent.server.backup;

import java.nio.file.Path;
import java.time.Duration;

/**
 * Settings of the backups of a member.
 *
 * @param interval time from one good backup to the next; at least a second, the resolution of their names
 * @param keep number of backups that stay in the directory
 */
public record BackupConfig(Path directory, Duration interval, int keep) {}
