/** Messages and errors of the etcd v3 API. */
@NullMarked
package dev.rollcall.storage.api;

import org.jspecify.annotations.NullMarked;
