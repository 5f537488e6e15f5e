/** The syntax of {@code host:port} and the delays between connection attempts. */
@NullMarked
package dev.rollcall.net;

import org.jspecify.annotations.NullMarked;
