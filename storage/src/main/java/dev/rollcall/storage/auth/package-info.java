/** Users, roles and permissions, and the checks of requests against them. */
@NullMarked
package dev.rollcall.storage.auth;

import org.jspecify.annotations.NullMarked;
