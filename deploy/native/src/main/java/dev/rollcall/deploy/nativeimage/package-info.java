/** The native executable: what replaces the launcher script and the JVM, and what the image builder has to know. */
@NullMarked
package dev.rollcall.deploy.nativeimage;

import org.jspecify.annotations.NullMarked;
