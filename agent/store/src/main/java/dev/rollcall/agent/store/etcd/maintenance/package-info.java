/** The Maintenance service: status, alarms, snapshots, hashes, defragmentation and leadership transfer. */
@NullMarked
package dev.rollcall.agent.store.etcd.maintenance;

import org.jspecify.annotations.NullMarked;
