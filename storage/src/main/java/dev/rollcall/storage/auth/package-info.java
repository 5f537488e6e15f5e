/** Users, roles and permissions, and the checks of requests against them. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.storage.auth;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
