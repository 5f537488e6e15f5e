package dev.rollcall.agent.cli.template;

import freemarker.core.CommonMarkupOutputFormat;
import freemarker.core.CommonTemplateMarkupOutputModel;
import freemarker.core.HTMLOutputFormat;
import freemarker.core.OutputFormat;
import freemarker.core.XMLOutputFormat;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An output format of FreeMarker, which escapes each value of a template for the program that reads the file.
 *
 * <p>Any client of the store can write tags and metadata, and the author of a template may forget quotes. So the formats for
 * configurations list the harmless characters, and a value stays one word with and without quotes. No format refuses a value:
 * one instance could otherwise stop all updates.
 */
final class Escaping extends CommonMarkupOutputFormat<Escaping.Output> {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();

    /** nginx has no escape for {@code $}. Percent-encoding is harmless in other files too, so it is the default. */
    private static final Escaping NGINX = new Escaping("nginx", "[^\\w.:/@+=,\\[\\]-]", text -> bytes("%", text));

    /** HAProxy evaluates {@code %} in many arguments after it has removed the escapes. */
    private static final Escaping HAPROXY = new Escaping(
            "haproxy", "[^\\w.:/@+=,\\[\\]-]", text -> isControl(text) || text.equals("%") ? "_" : bytes("\\x", text));

    private static final Escaping JSON = new Escaping("json", "[\"\\\\\\p{Cc}\\p{Cs}\\p{Zl}\\p{Zp}]", Escaping::utf16);

    private static final Escaping YAML = new Escaping(
            "yaml",
            "[^\\w.:/+=-]|:\\z|\\A-+\\z",
            text -> text.codePoints()
                    .mapToObj(c ->
                            Character.isBmpCodePoint(c) ? utf16(Character.toString(c)) : "\\U" + HEX.toHexDigits(c))
                    .reduce("", String::concat));

    /** For words without quotes. A backslash would remove a line feed. */
    private static final Escaping SHELL =
            new Escaping("shell", "[^\\w.:/@+=,-]", text -> isControl(text) ? "_" : "\\" + text);

    static final List<Escaping> ALL = List.of(NGINX, HAPROXY, JSON, YAML, SHELL);

    private final String name;
    private final Pattern special;
    private final UnaryOperator<String> escape;

    private Escaping(String name, String special, UnaryOperator<String> escape) {
        this.name = name;
        this.special = Pattern.compile(special);
        this.escape = escape;
    }

    /** Returns the format of a template that names none. */
    static OutputFormat ofFile(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        return switch (lower.substring(lower.lastIndexOf('.') + 1)) {
            case "json" -> JSON;
            case "yaml", "yml" -> YAML;
            case "sh" -> SHELL;
            case "xml" -> XMLOutputFormat.INSTANCE;
            case "html" -> HTMLOutputFormat.INSTANCE;
            default -> lower.startsWith("haproxy") ? HAPROXY : NGINX;
        };
    }

    private static boolean isControl(String character) {
        return Character.isISOControl(character.charAt(0));
    }

    private static String bytes(String prefix, String text) {
        return HEX.withPrefix(prefix).formatHex(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String utf16(String character) {
        return "\\u" + HEX.toHexDigits(character.charAt(0));
    }

    @Override
    public String getName() {
        return name;
    }

    @Override
    public String getMimeType() {
        return "text/plain";
    }

    @Override
    public String escapePlainText(String text) {
        return special.matcher(text).replaceAll(found -> Matcher.quoteReplacement(escape.apply(found.group())));
    }

    @Override
    public void output(String text, Writer out) throws IOException {
        out.write(escapePlainText(text));
    }

    @Override
    public boolean isLegacyBuiltInBypassed(String builtIn) {
        return false;
    }

    @Override
    protected Output newTemplateMarkupOutputModel(@Nullable String plainText, @Nullable String markup) {
        return new Output(plainText, markup);
    }

    /** Text that is not escaped again. */
    final class Output extends CommonTemplateMarkupOutputModel<Output> {
        Output(@Nullable String plainText, @Nullable String markup) {
            super(plainText, markup);
        }

        @Override
        public Escaping getOutputFormat() {
            return Escaping.this;
        }
    }
}
