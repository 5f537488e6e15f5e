/** History of all instances: who registered, changed status or disappeared, when and why. */
@NullMarked
package dev.rollcall.registry.core.history;

import org.jspecify.annotations.NullMarked;
