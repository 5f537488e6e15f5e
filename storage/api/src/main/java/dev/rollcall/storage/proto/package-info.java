/**
 * Deprecated copies of the messages in {@link dev.rollcall.storage.api}, which the build generates from the same files. Both
 * have the same bytes on the wire.
 */
@API(status = API.Status.DEPRECATED)
package dev.rollcall.storage.proto;

import org.apiguardian.api.API;
