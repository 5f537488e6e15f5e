/** Request bodies of any content type and size, within a memory limit that all requests share. */
@NullMarked
package dev.rollcall.agent.transport.http.body;

import org.jspecify.annotations.NullMarked;
