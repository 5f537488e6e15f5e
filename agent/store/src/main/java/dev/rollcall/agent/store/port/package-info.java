/** Interfaces of a member for the services above it. */
@NullMarked
package dev.rollcall.agent.member.api;

import org.jspecify.annotations.NullMarked;
