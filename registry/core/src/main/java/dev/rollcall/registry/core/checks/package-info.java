/** Health checks, which determine the status of an instance. */
@NullMarked
package dev.rollcall.registry.core.checks;

import org.jspecify.annotations.NullMarked;
