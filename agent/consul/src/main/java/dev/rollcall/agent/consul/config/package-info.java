/** Reads the service and check definition files of Consul, in JSON and HCL. Loaded only with {@code --config-dir}. */
@NullMarked
@API(status = API.Status.INTERNAL)
package dev.rollcall.agent.consul.config;

import org.apiguardian.api.API;
import org.jspecify.annotations.NullMarked;
