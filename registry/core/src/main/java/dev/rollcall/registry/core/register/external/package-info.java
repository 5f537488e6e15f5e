/** Services and nodes without an agent: their keys, and the checks that one elected agent runs. */
@NullMarked
package dev.rollcall.registry.core.register.external;

import org.jspecify.annotations.NullMarked;
