package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.model.InvalidServiceException;
import io.vertx.core.json.JsonObject;
import java.io.StringReader;
import java.io.StringWriter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.MissingResourceException;
import java.util.regex.Pattern;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import javax.xml.stream.XMLStreamWriter;

/** Converts an instance between Eureka's JSON and its XML. A field {@code @name} is an attribute, and {@code $} is the text. */
final class Xml {

    /** The names that parsers of all editions of XML accept. A colon would name a namespace. */
    private static final Pattern NAME = Pattern.compile(
            "(?![0-9.-])[A-Za-z0-9_.\\u00C0-\\u00D6\\u00D8-\\u00F6\\u00F8-\\u00FF\\u0410-\\u044F\\u4E00-\\u9FA5-]+");

    /** The characters that XML cannot have at all. */
    private static final Pattern ILLEGAL = Pattern.compile("[\\x00-\\x08\\x0B\\x0C\\x0E-\\x1F\\p{Cs}\\uFFFE\\uFFFF]");

    private static final Pattern AMBIGUOUS_UNDERSCORE = Pattern.compile("_(?=[_$.-])");
    private static final Pattern ESCAPE = Pattern.compile("_[_-]");

    private static final int MAX_DEPTH = 8;
    private static final int MAX_ELEMENTS = 2_000;

    private Xml() {}

    static String encode(JsonObject instance) {
        return write("instance", instance);
    }

    /** Returns an element with a text. */
    static String text(String name, String value) {
        return write(name, value);
    }

    private static String write(String name, Object value) {
        StringWriter text = new StringWriter();
        try {
            element(XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(text), name, value);
        } catch (XMLStreamException e) {
            throw new IllegalStateException("cannot write to a string", e);
        }
        return text.toString();
    }

    private static void element(XMLStreamWriter xml, String name, Object value) throws XMLStreamException {
        xml.writeStartElement(name);
        if (value instanceof JsonObject json) {
            fields(xml, name, name.equals("metadata") ? withXmlNames(json) : json);
        } else {
            characters(xml, value.toString());
        }
        xml.writeEndElement();
    }

    private static void fields(XMLStreamWriter xml, String name, JsonObject json) throws XMLStreamException {
        for (Map.Entry<String, Object> field : json) {
            if (field.getKey().startsWith("@")) {
                xml.writeAttribute(
                        field.getKey().substring(1), legal(field.getValue().toString()));
            }
        }
        for (Map.Entry<String, Object> field : json) {
            String key = field.getKey();
            if (key.equals("$")) {
                characters(xml, field.getValue().toString());
            } else if (!key.startsWith("@")) {
                boolean renamed = name.equals("instance") && key.equals("overriddenStatus");
                element(xml, renamed ? "overriddenstatus" : key, field.getValue());
            }
        }
    }

    /** A parser would turn a plain carriage return into a line feed. */
    private static void characters(XMLStreamWriter xml, String text) throws XMLStreamException {
        String[] parts = legal(text).split("\r", -1);
        xml.writeCharacters(parts[0]);
        for (int i = 1; i < parts.length; i++) {
            xml.writeEntityRef("#13");
            xml.writeCharacters(parts[i]);
        }
    }

    private static String legal(String text) {
        return ILLEGAL.matcher(text).replaceAll("\uFFFD");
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
