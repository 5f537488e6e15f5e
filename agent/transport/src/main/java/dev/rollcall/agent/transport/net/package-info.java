/** Host name resolution and TCP settings. */
@NullMarked
package dev.rollcall.agent.transport.net;

import org.jspecify.annotations.NullMarked;
