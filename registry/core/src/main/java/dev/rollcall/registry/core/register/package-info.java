/** The local services of this agent, and the reconcilers that keep them registered. */
@NullMarked
package dev.rollcall.registry.core.register;

import org.jspecify.annotations.NullMarked;
