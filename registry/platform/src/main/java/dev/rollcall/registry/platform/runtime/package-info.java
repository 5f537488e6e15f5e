/** What differs between a JVM and the native executable. */
@NullMarked
package dev.rollcall.registry.platform.runtime;

import org.jspecify.annotations.NullMarked;
