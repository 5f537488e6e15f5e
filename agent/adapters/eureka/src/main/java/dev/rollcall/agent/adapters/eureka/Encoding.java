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

    String contentType() {
        return xml ? "application/xml" : "application/json";
    }

    Iterator<Buffer> of(ApplicationListing listing) {
        String version = Long.toString(listing.version());
        String begin = xml
                ? "<applications>" + Xml.text("versions__delta", version) + Xml.text("apps__hashcode", listing.hash())
                : "{\"applications\":{\"versions__delta\":\"" + version + "\",\"apps__hashcode\":\"" + listing.hash()
                        + "\",\"application\":[";
        return parts(begin, listing.applications(), xml ? "</applications>" : "]}}");
    }

    Iterator<Buffer> of(Application application) {
        return parts(xml ? "" : "{\"application\":", List.of(application), xml ? "" : "}");
    }

    Iterator<Buffer> of(Application application, Listed listed) {
        String instance = instance(application, listed);
        return List.of(Buffer.buffer(xml ? instance : "{\"instance\":" + instance + "}"))
                .iterator();
    }

    private String instance(Application application, Listed listed) {
        JsonObject json = listed.toJson(application.name(), ownNamesOnly);
        return xml ? Xml.encode(json) : json.encode();
    }

    private Iterator<Buffer> parts(String begin, List<Application> applications, String end) {
        var format = new ListResponses.Format<List<Application>>(begin, end, all -> new Pieces(this, all));
        return format.parts((applications.isEmpty() ? List.<List<Application>>of() : List.of(applications)).iterator());
    }

    /** Has one piece for each instance, so that a large application is not encoded at once. No application is empty. */
    private static final class Pieces implements Iterator<String> {

        private final Encoding encoding;
        private final List<Application> applications;
        private int application;
        private int instance;

        Pieces(Encoding encoding, List<Application> applications) {
            this.encoding = encoding;
            this.applications = applications;
        }

        @Override
        public boolean hasNext() {
            return application < applications.size();
        }

        @Override
        public String next() {
            boolean xml = encoding.xml();
            Application current = applications.get(application);
            StringBuilder piece = new StringBuilder(xml || (application == 0 && instance == 0) ? "" : ",");
            if (instance == 0) {
                piece.append(
                        xml
                                ? "<application>" + Xml.text("name", current.name())
                                : "{\"name\":" + Json.encode(current.name()) + ",\"instance\":[");
            }
            piece.append(encoding.instance(current, current.instances().get(instance++)));
            if (instance == current.instances().size()) {
                application++;
                instance = 0;
                piece.append(xml ? "</application>" : "]}");
            }
            return piece.toString();
        }
    }
}
