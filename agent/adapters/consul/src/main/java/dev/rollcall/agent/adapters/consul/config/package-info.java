/** Reads the service and check definition files of Consul, in JSON and HCL. Loaded only with {@code --config-dir}. */
@NullMarked
package dev.rollcall.agent.adapters.consul.config;

import org.jspecify.annotations.NullMarked;
