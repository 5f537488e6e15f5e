package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.model.InvalidServiceException;
import io.vertx.core.json.JsonObject;
import java.io.StringReader;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.MissingResourceException;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** Converts an instance between Eureka's JSON and its XML. A field {@code @name} is an attribute, and {@code $} is the text. */
final class Xml {

    /** The names that parsers of all editions of XML accept. A colon would name a namespace. */
    private static final Pattern NAME = Pattern.compile(
            "(?![0-9.-])[A-Za-z0-9_.\\u00C0-\\u00D6\\u00D8-\\u00F6\\u00F8-\\u00FF\\u0410-\\u044F\\u4E00-\\u9FA5-]+");

    private static final Pattern AMBIGUOUS_UNDERSCORE = Pattern.compile("_(?=[_$.-])");
    private static final Pattern ESCAPE = Pattern.compile("_[_-]");

    private static final int MAX_DEPTH = 8;
    private static final int MAX_ELEMENTS = 2_000;

    private Xml() {}

    static String encode(JsonObject instance) {
        StringBuilder xml = new StringBuilder(1_024);
        element(xml, "instance", instance);
        return xml.toString();
    }

    private static void element(StringBuilder xml, String name, JsonObject json) {
        xml.append('<').append(name);
        json.stream()
                .filter(field -> field.getKey().startsWith("@"))
                .forEach(field -> xml.append(' ')
                        .append(field.getKey().substring(1))
                        .append("=\"")
                        .append(escape(field.getValue().toString()))
                        .append('"'));
        xml.append('>');
        json.forEach(field -> {
            String key = field.getKey();
            if (key.equals("$")) {
                xml.append(field.getValue());
            } else if (field.getValue() instanceof JsonObject child) {
                element(xml, key, key.equals("metadata") ? withXmlNames(child) : child);
            } else if (!key.startsWith("@")) {
                boolean renamed = name.equals("instance") && key.equals("overriddenStatus");
                xml.append(text(
                        renamed ? "overriddenstatus" : key, field.getValue().toString()));
            }
        });
        xml.append("</").append(name).append('>');
    }

    /** Escapes as Java's clients do, but an underscore only where they would misread it. Other clients take names as they are. */
    private static JsonObject withXmlNames(JsonObject metadata) {
        JsonObject usable = new JsonObject();
        metadata.forEach(pair -> usable.put(
                AMBIGUOUS_UNDERSCORE.matcher(pair.getKey()).replaceAll("__").replace("$", "_-"), pair.getValue()));
        usable.getMap().keySet().removeIf(key -> !NAME.matcher(key).matches());
        return usable;
    }

    private static String unescape(String name) {
        return ESCAPE.matcher(name).replaceAll(found -> found.group().equals("__") ? "_" : "\\$");
    }

    /** Returns an element with a text. */
    static String text(String name, String value) {
        return "<" + name + ">" + escape(value) + "</" + name + ">";
    }

    /** Replaces the characters that XML cannot have at all. */
    private static String escape(String text) {
        StringBuilder escaped = new StringBuilder(text.length());
        text.codePoints().forEach(c -> {
            boolean illegal =
                    (c < ' ' && c != '\t' && c != '\n') || (c >= 0xD800 && c <= 0xDFFF) || c == 0xFFFE || c == 0xFFFF;
            switch (c) {
                case '&' -> escaped.append("&amp;");
                case '<' -> escaped.append("&lt;");
                case '>' -> escaped.append("&gt;");
                case '"' -> escaped.append("&quot;");
                case '\r' -> escaped.append("&#13;");
                default -> escaped.appendCodePoint(illegal ? 0xFFFD : c);
            }
        });
        return escaped.toString();
    }

    /** Returns a document as an object with its root element. Throws {@link InvalidServiceException}. */
    static JsonObject decode(String document) {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        try {
            return read(factory.createXMLStreamReader(new StringReader(document)));
        } catch (XMLStreamException | MissingResourceException malformed) {
            String line = malformed instanceof XMLStreamException known && known.getLocation() != null
                    ? " in line " + known.getLocation().getLineNumber()
                    : "";
            throw new InvalidServiceException("the body is not well-formed XML" + line);
        }
    }

    private static JsonObject read(XMLStreamReader reader) throws XMLStreamException {
        Deque<JsonObject> open = new ArrayDeque<>(List.of(new JsonObject()));
        StringBuilder text = new StringBuilder();
        int elements = 0;
        while (reader.hasNext()) {
            switch (reader.next()) {
                case XMLStreamConstants.DTD -> throw new InvalidServiceException("the body must not have a DOCTYPE");
                case XMLStreamConstants.START_ELEMENT -> {
                    if (open.size() > MAX_DEPTH || ++elements > MAX_ELEMENTS) {
                        throw new InvalidServiceException(
                                "the body has more than " + MAX_DEPTH + " levels or " + MAX_ELEMENTS + " elements");
                    }
                    String enabled = reader.getAttributeValue(null, "enabled");
                    open.push(enabled == null ? new JsonObject() : JsonObject.of("@enabled", enabled));
                    text.setLength(0);
                }
                case XMLStreamConstants.CHARACTERS, XMLStreamConstants.CDATA -> text.append(reader.getText());
                case XMLStreamConstants.END_ELEMENT -> {
                    JsonObject ended = open.pop();
                    if (ended.containsKey("@enabled")) {
                        ended.put("$", text.toString());
                    }
                    String value = text.toString().isBlank() ? "" : text.toString();
                    open.element().put(unescape(reader.getLocalName()), ended.isEmpty() ? value : ended);
                }
                default -> {}
            }
        }
        return open.element();
    }
}
