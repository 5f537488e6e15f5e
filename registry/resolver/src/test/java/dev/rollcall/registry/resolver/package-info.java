/** Tests of the gateway resolver with in-process servers. */
@NullMarked
package dev.rollcall.registry.resolver;

import org.jspecify.annotations.NullMarked;
