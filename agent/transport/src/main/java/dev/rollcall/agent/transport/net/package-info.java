/** Host names and their resolution, listeners, the addresses of stores, and errors of the network. */
@NullMarked
package dev.rollcall.agent.transport.net;

import org.jspecify.annotations.NullMarked;
