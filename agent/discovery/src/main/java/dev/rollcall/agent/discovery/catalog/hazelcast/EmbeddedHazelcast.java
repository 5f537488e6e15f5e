package dev.rollcall.agent.discovery.catalog.hazelcast;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.impl.HazelcastInstanceFactory;
import java.util.Map;

/**
 * Starts an embedded Hazelcast member without network, cluster and most of its threads, for use as an in-process index.
 */
public final class EmbeddedHazelcast {
    private static final String LOGGING = "hazelcast.logging.type";
    private static final Map<String, String> PROPERTIES = Map.ofEntries(
            Map.entry(LOGGING, "slf4j"),
            Map.entry("hazelcast.phone.home.enabled", "false"),
            // The agent shuts Hazelcast down itself.
            Map.entry("hazelcast.shutdownhook.enabled", "false"),
            Map.entry("hazelcast.health.monitoring.level", "OFF"),
            Map.entry("hazelcast.slow.operation.detector.enabled", "false"),
            // All queries run on one thread.
            Map.entry("hazelcast.partition.count", "1"),
            Map.entry("hazelcast.operation.thread.count", "1"),
            Map.entry("hazelcast.operation.generic.thread.count", "1"),
            Map.entry("hazelcast.operation.priority.generic.thread.count", "0"),
            Map.entry("hazelcast.operation.response.thread.count", "0"),
            Map.entry("hazelcast.event.thread.count", "1"),
            Map.entry("hazelcast.io.thread.count", "1"),
            Map.entry("hazelcast.clientengine.thread.count", "1"),
            Map.entry("hazelcast.clientengine.query.thread.count", "1"),
            Map.entry("hazelcast.clientengine.blocking.thread.count", "1"));

    private EmbeddedHazelcast() {}

    /**
     * Starts a member, which takes about a second the first time in a process. Its threads keep the process running
     * until it is shut down.
     *
     * @param config configuration of maps and serializers; all other settings are overwritten
     * @param name unique in this process
     */
    public static HazelcastInstance start(Config config, String name) {
        // A static logger reads this property before the configuration exists.
        if (System.getProperty(LOGGING) == null) {
            System.setProperty(LOGGING, "slf4j");
        }
        PROPERTIES.forEach(config::setProperty);
        config.getMetricsConfig().setEnabled(false);
        config.getJetConfig().setEnabled(false);
        // Advanced networking with only a member endpoint disables the client engine.
        config.getAdvancedNetworkConfig().setEnabled(true);
        JoinConfig advanced = config.getAdvancedNetworkConfig().getJoin();
        for (JoinConfig join : new JoinConfig[] {config.getNetworkConfig().getJoin(), advanced}) {
            join.getAutoDetectionConfig().setEnabled(false);
            join.getMulticastConfig().setEnabled(false);
            join.getTcpIpConfig().setEnabled(false);
        }
        return HazelcastInstanceFactory.newHazelcastInstance(config, name, new OfflineNodeContext());
    }
}
