/** What the registry needs from its agent: the key-value store and host name resolution. */
@NullMarked
package dev.rollcall.registry.core.store;

import org.jspecify.annotations.NullMarked;
