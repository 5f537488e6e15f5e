/** Snapshots, log truncation and disk space. */
@NullMarked
package dev.rollcall.agent.member.disk;

import org.jspecify.annotations.NullMarked;
