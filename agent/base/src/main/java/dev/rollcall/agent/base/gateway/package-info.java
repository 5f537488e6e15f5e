/** The settings that the agent serves to gateways, and that commands print for them. */
@NullMarked
package dev.rollcall.agent.base.gateway;

import org.jspecify.annotations.NullMarked;
