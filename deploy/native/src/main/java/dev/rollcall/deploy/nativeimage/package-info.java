/** The native executable: what the launcher script and the JVM do otherwise, and what the image builder has to know. */
@NullMarked
package dev.rollcall.deploy.nativeimage;

import org.jspecify.annotations.NullMarked;
