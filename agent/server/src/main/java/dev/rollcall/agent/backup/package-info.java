/** Saves, verifies and prunes backups of the store of this member. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.backup;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
