package dev.rollcall.agent.cli;

import picocli.CommandLine.Command;

@Command(
        name = "snapshot",
        description = "Saves the state of a member to a file, and creates new clusters from it.",
        subcommands = SnapshotSaveCommand.class,
        footer = {
            "  status   verifies a saved snapshot",
            "  restore  creates the data directory of a member that starts with it",
            "",
            "Example: rollcall snapshot save backup.db"
        })
final class SnapshotCommand {}
