/** What differs between a JVM and the native executable, and the environment that the launcher has received. */
@NullMarked
package dev.rollcall.registry.platform.runtime;

import org.jspecify.annotations.NullMarked;
