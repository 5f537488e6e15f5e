/** Cluster membership. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.storage.member;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
