/** {@code rollcall kubernetes sync}: registers the endpoints of Services, and fills Services with instances. */
@NullMarked
package dev.rollcall.agent.adapters.kubernetes;

import org.jspecify.annotations.NullMarked;
