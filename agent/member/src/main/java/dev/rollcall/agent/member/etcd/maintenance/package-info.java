/** The Maintenance service: status, alarms, snapshots, hashes, defragmentation and leadership transfer. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.member.etcd.maintenance;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
