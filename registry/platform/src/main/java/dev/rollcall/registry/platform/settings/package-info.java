/** The syntax of settings: booleans, durations, URLs and files that change. */
@NullMarked
package dev.rollcall.registry.platform.settings;

import org.jspecify.annotations.NullMarked;
