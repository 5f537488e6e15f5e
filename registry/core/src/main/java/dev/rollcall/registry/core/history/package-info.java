/** History of all instances: who registered, changed status or disappeared, when and why. */
@NullMarked
package dev.rollcall.registry.history;

import org.jspecify.annotations.NullMarked;
