/** Host name resolution and TCP settings. */
@NullMarked
package dev.rollcall.agent.base.net;

import org.jspecify.annotations.NullMarked;
