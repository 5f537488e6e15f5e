/**
 * Deprecated copies of the messages in {@link dev.rollcall.storage.api}, which the build generates from the same files. Both
 * have the same bytes on the wire.
 */
package dev.rollcall.storage.proto;
