/** What differs between a JVM and the native executable. */
@NullMarked
package dev.rollcall.common.platform;

import org.jspecify.annotations.NullMarked;
