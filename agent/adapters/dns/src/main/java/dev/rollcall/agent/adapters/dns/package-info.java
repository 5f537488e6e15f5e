/** DNS server over UDP, TCP and HTTP, and the forwarder for names of other zones. */
@NullMarked
package dev.rollcall.agent.adapters.dns;

import org.jspecify.annotations.NullMarked;
