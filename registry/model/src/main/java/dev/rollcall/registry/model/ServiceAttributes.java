package dev.rollcall.registry.model;

import dev.rollcall.client.syntax.Labels;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The fields that a definition hands to its instance as one value. Start from {@link #NONE}.
 *
 * @param name the name as registered; empty if it is the label of the service
 * @param id the id as registered; empty if it is the label of the instance
 * @param weights null if the weight does not depend on the status
 * @param addressInherited whether the address is that of the host and follows it, because the registration has given none
 * @param consulExtension a JSON object that only the adapter for Consul's API reads; empty for none
 * @param ports by their names, which become lower case, in the given order
 * @param checkTags the tags that checks decide, whether the instance has them or not. A definition takes them from its checks
 * @param wanAddress {@code HOST} or {@code HOST:PORT} at which other sites reach the instance; empty for its own address
 * @param site see {@link ServiceInstance#site}
 * @param warmUp see {@link ServiceDefinition.Builder#warmUp}
 * @param eurekaExtension a JSON object that only the adapter for Eureka's API reads; empty for none
 * @param seenAs empty unless the address is a guess on the bridge of a container, which other hosts may not reach. Then it is the
 *     address at which they see the container, or the address of the instance if no translation is known
 */
public record ServiceAttributes(
        String name,
        String id,
        @Nullable StatusWeights weights,
        boolean addressInherited,
        String consulExtension,
        Map<String, Integer> ports,
        List<String> checkTags,
        String wanAddress,
        String site,
        WarmUp warmUp,
        String eurekaExtension,
        String seenAs) {
    public static final ServiceAttributes NONE =
            new ServiceAttributes("", "", null, false, "", Map.of(), List.of(), "", "", WarmUp.NONE, "", "");

    public ServiceAttributes {
        ports = NamedPorts.copyOf(ports);
        checkTags = List.copyOf(checkTags);
    }

    public ServiceAttributes withWarmUp(WarmUp newWarmUp) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                addressInherited,
                consulExtension,
                ports,
                checkTags,
                wanAddress,
                site,
                newWarmUp,
                eurekaExtension,
                seenAs);
    }

    public ServiceAttributes withNames(String newName, String newId) {
        return new ServiceAttributes(
                newName,
                newId,
                weights,
                addressInherited,
                consulExtension,
                ports,
                checkTags,
                wanAddress,
                site,
                warmUp,
                eurekaExtension,
                seenAs);
    }

    public ServiceAttributes withWeights(@Nullable StatusWeights newWeights) {
        return new ServiceAttributes(
                name,
                id,
                newWeights,
                addressInherited,
                consulExtension,
                ports,
                checkTags,
                wanAddress,
                site,
                warmUp,
                eurekaExtension,
                seenAs);
    }

    public ServiceAttributes withAddressInherited(boolean inherited) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                inherited,
                consulExtension,
                ports,
                checkTags,
                wanAddress,
                site,
                warmUp,
                eurekaExtension,
                seenAs);
    }

    public ServiceAttributes withConsulExtension(String json) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                addressInherited,
                json,
                ports,
                checkTags,
                wanAddress,
                site,
                warmUp,
                eurekaExtension,
                seenAs);
    }

    public ServiceAttributes withEurekaExtension(String json) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                addressInherited,
                consulExtension,
                ports,
                checkTags,
                wanAddress,
                site,
                warmUp,
                json,
                seenAs);
    }

    public ServiceAttributes withPorts(Map<String, Integer> newPorts) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                addressInherited,
                consulExtension,
                newPorts,
                checkTags,
                wanAddress,
                site,
                warmUp,
                eurekaExtension,
                seenAs);
    }

    public ServiceAttributes withWanAddress(String address) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                addressInherited,
                consulExtension,
                ports,
                checkTags,
                address,
                site,
                warmUp,
                eurekaExtension,
                seenAs);
    }

    public ServiceAttributes withSeenAs(String address) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                addressInherited,
                consulExtension,
                ports,
                checkTags,
                wanAddress,
                site,
                warmUp,
                eurekaExtension,
                address);
    }

    ServiceAttributes withSite(String from) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                addressInherited,
                consulExtension,
                ports,
                checkTags,
                wanAddress,
                from,
                warmUp,
                eurekaExtension,
                seenAs);
    }

    public ServiceAttributes withCheckTags(List<String> tags) {
        return new ServiceAttributes(
                name,
                id,
                weights,
                addressInherited,
                consulExtension,
                ports,
                tags,
                wanAddress,
                site,
                warmUp,
                eurekaExtension,
                seenAs);
    }

    /** Returns all texts, for limits and estimates of memory. */
    public List<String> texts() {
        return List.of(name, id, consulExtension, eurekaExtension);
    }

    /** Replaces each of the {@link #texts}. */
    public ServiceAttributes mapTexts(UnaryOperator<String> change) {
        return equals(NONE)
                ? NONE
                : withNames(change.apply(name), change.apply(id))
                        .withConsulExtension(change.apply(consulExtension))
                        .withEurekaExtension(change.apply(eurekaExtension));
    }

    /** Drops the name unless the label derives from it. Only the key of a record is proof of its service. */
    ServiceAttributes ofService(String label) {
        return name.isEmpty() || (!name.equals(label) && Labels.of(name).equals(label)) ? this : withNames("", id);
    }
}
