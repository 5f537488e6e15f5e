/** DNS server over UDP, TCP and HTTP, the lookups of {@code /resolve}, and the forwarder for other zones. */
@NullMarked
package dev.rollcall.agent.adapters.dns;

import org.jspecify.annotations.NullMarked;
