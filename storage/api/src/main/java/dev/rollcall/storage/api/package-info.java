/** Messages and errors of the etcd v3 API, and the statuses of gRPC. */
@NullMarked
package dev.rollcall.storage.api;

import org.jspecify.annotations.NullMarked;
