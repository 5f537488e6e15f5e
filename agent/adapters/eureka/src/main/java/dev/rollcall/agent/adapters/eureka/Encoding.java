package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.agent.transport.http.ListResponses;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.Iterator;
import java.util.List;

/**
 * How a response is written.
 *
 * @param ownNamesOnly whether a virtual address must be the name of its service. With users, it could take the traffic of another team
 */
record Encoding(boolean xml, boolean ownNamesOnly) {

    /** Encodes the instances of a list. */
    interface Instances {
        String encode(Application application, Listed listed);
    }

    String contentType() {
        return xml ? "application/xml" : "application/json";
    }

    Iterator<Buffer> of(ApplicationListing listing) {
        return of(listing, this::instance);
    }

    Iterator<Buffer> of(ApplicationListing listing, Instances instances) {
        // Some clients read it into 32 bits, and all only compare it with the last one.
        String version = Long.toString(listing.version() % Integer.MAX_VALUE);
        String begin = xml
                ? "<applications>" + Xml.text("versions__delta", version) + Xml.text("apps__hashcode", listing.hash())
                : "{\"applications\":{\"versions__delta\":\"" + version + "\",\"apps__hashcode\":\"" + listing.hash()
                        + "\",\"application\":[";
        return parts(begin, listing.applications(), instances, xml ? "</applications>" : "]}}");
    }

    Iterator<Buffer> of(Application application) {
        return parts(xml ? "" : "{\"application\":", List.of(application), this::instance, xml ? "" : "}");
    }

    Iterator<Buffer> of(Application application, Listed listed) {
        String instance = instance(application, listed);
        return List.of(Buffer.buffer(xml ? instance : "{\"instance\":" + instance + "}"))
                .iterator();
    }

    String instance(Application application, Listed listed) {
        JsonObject json = listed.toJson(application.name(), ownNamesOnly);
        return xml ? Xml.encode(json) : json.encode();
    }

    private Iterator<Buffer> parts(String begin, List<Application> applications, Instances instances, String end) {
        var format = new ListResponses.Format<List<Application>>(begin, end, all -> new Pieces(xml, instances, all));
        return format.parts((applications.isEmpty() ? List.<List<Application>>of() : List.of(applications)).iterator());
    }

    /** Has one piece for each instance, so that a large application is not encoded at once. No application is empty. */
    private static final class Pieces implements Iterator<String> {

        private final boolean xml;
        private final Instances instances;
        private final List<Application> applications;
        private int application;
        private int instance;

        Pieces(boolean xml, Instances instances, List<Application> applications) {
            this.xml = xml;
            this.instances = instances;
            this.applications = applications;
        }

        @Override
        public boolean hasNext() {
            return application < applications.size();
        }

        @Override
        public String next() {
            Application current = applications.get(application);
            StringBuilder piece = new StringBuilder(xml || (application == 0 && instance == 0) ? "" : ",");
            if (instance == 0) {
                piece.append(
                        xml
                                ? "<application>" + Xml.text("name", current.name())
                                : "{\"name\":" + Json.encode(current.name()) + ",\"instance\":[");
            }
            piece.append(instances.encode(current, current.instances().get(instance++)));
            if (instance == current.instances().size()) {
                application++;
                instance = 0;
                piece.append(xml ? "</application>" : "]}");
            }
            return piece.toString();
        }
    }
}
