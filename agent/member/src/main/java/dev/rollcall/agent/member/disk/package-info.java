/** Snapshots, log truncation and disk space. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.disk;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
