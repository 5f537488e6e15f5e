/**
 * Registers services and follows their endpoints, with the JDK alone. Start with {@link dev.rollcall.client.Rollcall}.
 */
@NullMarked
package dev.rollcall.client;

import org.jspecify.annotations.NullMarked;
