/** Saves, verifies and prunes backups of the store of this member. */
@NullMarked
package dev.rollcall.agent.server.backup;

import org.jspecify.annotations.NullMarked;
