/** What the registry needs from its agent: the key-value store and host name resolution. */
@NullMarked
package dev.rollcall.registry.port;

import org.jspecify.annotations.NullMarked;
