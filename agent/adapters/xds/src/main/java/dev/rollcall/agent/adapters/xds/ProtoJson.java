package dev.rollcall.agent.adapters.xds;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Objects;

/**
 * Turns settings in the JSON of Envoy's API into messages of xds.proto. Protobuf's own parser would add Gson and Guava to the
 * agent. This one reads only numbers, durations, messages and lists, and needs no reflection.
 */
final class ProtoJson {
    private ProtoJson() {}

    /** @param json an object, the text of a duration, or the number in a wrapper */
    static DynamicMessage message(Descriptor type, Object json) {
        JsonObject fields = json instanceof JsonObject object ? object : JsonObject.of("value", json);
        if (json instanceof String text) {
            Duration duration = Duration.parse("PT" + text);
            fields = JsonObject.of("seconds", duration.getSeconds(), "nanos", duration.getNano());
        }
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (String name : fields.fieldNames()) {
            FieldDescriptor field = Objects.requireNonNull(type.findFieldByName(name), name);
            if (fields.getValue(name) instanceof JsonArray elements) {
                elements.forEach(element -> message.addRepeatedField(field, value(field, element)));
            } else {
                message.setField(field, value(field, fields.getValue(name)));
            }
        }
        return message.build();
    }

    private static Object value(FieldDescriptor field, Object json) {
        return switch (field.getJavaType()) {
            case INT -> ((Number) json).intValue();
            case LONG -> ((Number) json).longValue();
            default -> message(field.getMessageType(), json);
        };
    }
}
