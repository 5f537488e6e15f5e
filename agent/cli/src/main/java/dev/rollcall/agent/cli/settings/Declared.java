package dev.rollcall.agent.cli.settings;

import dev.rollcall.registry.model.Setting;

/**
 * A setting in a file.
 *
 * @param place the file and the line
 */
public record Declared(Setting setting, String place) {}
