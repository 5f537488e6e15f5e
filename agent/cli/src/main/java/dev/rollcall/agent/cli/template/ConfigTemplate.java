package dev.rollcall.agent.cli.template;

import dev.rollcall.client.wire.EventStream;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.runtime.Platform;
import dev.rollcall.registry.platform.settings.TextFile;
import freemarker.core.Environment;
import freemarker.core.ParseException;
import freemarker.core.TemplateClassResolver;
import freemarker.template.Configuration;
import freemarker.template.SimpleObjectWrapper;
import freemarker.template.Template;
import freemarker.template.TemplateException;
import freemarker.template.TemplateExceptionHandler;
import freemarker.template.TemplateMethodModelEx;
import freemarker.template.TemplateModelException;
import freemarker.template.TemplateScalarModel;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * A template in FreeMarker's language. It can read lists of services, but no Java classes and no other files.
 *
 * @param resilience the template's variable of that name; without it, each standby is empty
 */
record ConfigTemplate(Path file, Template template, boolean resilience) {
    static final int MAX_OUTPUT_CHARS = 16 << 20;

    /** Returns the lists that a template asks for. */
    interface Lists {
        /**
         * @param service {@link EventStream#SERVICES} for the names of all services
         * @param resolve whether instances need IP addresses
         * @throws TemplateModelException if the template asks for too many
         */
        List<Object> of(String service, boolean resolve) throws TemplateModelException;

        /** Like {@link #of}, for the instances of another site that may get traffic only if those fail. */
        default List<Object> standby(String service, boolean resolve) throws TemplateModelException {
            return List.of();
        }
    }

    /**
     * Reads a template. Messages of exceptions name the file and the line.
     *
     * @param outputName selects the escaping; empty to use the name of the template without {@code .ftl}
     */
    static ConfigTemplate read(Path file, String outputName) throws IOException {
        String text = TextFile.read(file, TextFile.MAX_MIB);
        String name = String.valueOf(file.getFileName());
        if (text.isBlank()) {
            throw new IOException(file + " is empty");
        }
        // FreeMarker would copy these actions into the file, without an error.
        int foreign = text.contains("${") || text.contains("<#") ? -1 : text.indexOf("{{");
        if (foreign >= 0) {
            throw new IOException(
                    file + ":" + text.substring(0, foreign + 1).lines().count()
                            + ": templates are in FreeMarker's language: write <#list service(\"web\") as i>${i.address}</#list>");
        }
        Configuration settings = new Configuration(Configuration.VERSION_2_3_34);
        settings.setObjectWrapper(new SimpleObjectWrapper(Configuration.VERSION_2_3_34));
        settings.setNewBuiltinClassResolver(TemplateClassResolver.ALLOWS_NOTHING_RESOLVER);
        settings.setTemplateExceptionHandler(TemplateExceptionHandler.RETHROW_HANDLER);
        settings.setLogTemplateExceptions(false);
        settings.setAttemptExceptionReporter((handled, environment) -> {});
        settings.setWrapUncheckedExceptions(true);
        settings.setShowErrorTips(false);
        settings.setInterpolationSyntax(Configuration.DOLLAR_INTERPOLATION_SYNTAX);
        settings.setLocale(Locale.US);
        settings.setNumberFormat("c");
        settings.setBooleanFormat("c");
        settings.setURLEscapingCharset("UTF-8");
        settings.setRegisteredCustomOutputFormats(Escaping.ALL);
        settings.setOutputFormat(Escaping.ofFile(outputName.isEmpty() ? name.replaceFirst("\\.ftl$", "") : outputName));
        try {
            return new ConfigTemplate(file, new Template(name, text, settings), true);
        } catch (ParseException e) {
            throw error(file, e.getLineNumber(), e.getEditorMessage(), e);
        }
    }

    ConfigTemplate withResilience(boolean on) {
        return new ConfigTemplate(file, template, on);
    }

    /** @throws IOException for an error in the template */
    String render(Lists lists) throws IOException {
        TemplateMethodModelEx services = arguments -> {
            if (!arguments.isEmpty()) {
                throw new TemplateModelException("services() takes no arguments: use service(\"web\") for one");
            }
            return lists.of(EventStream.SERVICES, false);
        };
        Lists standby = resilience ? lists::standby : (service, resolve) -> List.of();
        Map<String, Object> model = Map.of(
                "service", instances("service", lists, false),
                "resolved", instances("resolved", lists, true),
                "standby", instances("standby", standby, true),
                "services", services,
                "resilience", resilience);
        LimitedWriter out = new LimitedWriter();
        try {
            Environment environment = template.createProcessingEnvironment(model, out);
            environment.process();
            requireKnown(environment.getLocale());
        } catch (TemplateException e) {
            String blamed = e.getBlamedExpressionString();
            String message = e.getMessageWithoutStackTop().split("\n----|\n==> |\n\nThe blamed", 2)[0];
            int line = e.getLineNumber() == null ? 1 : e.getLineNumber();
            throw error(file, line, message + (blamed == null ? "" : " " + blamed), e);
        } catch (StackOverflowError e) {
            throw new IOException(file + ": a macro or function calls itself without end", e);
        }
        return out.text.toString();
    }

    /** The native executable would format numbers and dates of other locales wrongly, without an error. */
    private void requireKnown(Locale locale) throws IOException {
        if (!Platform.CURRENT.isJvm()
                && !List.of(Locale.US, Locale.ENGLISH, Locale.ROOT).contains(locale)) {
            throw new IOException(
                    file + ": the native executable has only the locale en_US: remove the setting, or use a JVM");
        }
    }

    private static TemplateMethodModelEx instances(String function, Lists lists, boolean resolve) {
        return arguments -> {
            if (arguments.size() != 1 || !(arguments.get(0) instanceof TemplateScalarModel name)) {
                throw new TemplateModelException(function + " needs one name, as in " + function + "(\"web\")");
            }
            if (name.getAsString().isBlank()) {
                throw new TemplateModelException("the name of the service is empty");
            }
            try {
                // A list that the agent refuses would look like an outage, and stop all updates.
                Target.candidates(name.getAsString());
            } catch (InvalidServiceException e) {
                throw new TemplateModelException(e.getMessage());
            }
            return lists.of(name.getAsString(), resolve);
        };
    }

    private static IOException error(Path file, int line, String message, Exception cause) {
        return new IOException(file + ":" + line + ": " + message.strip().replaceAll("\\s+", " "), cause);
    }

    private final class LimitedWriter extends Writer {
        private final StringBuilder text = new StringBuilder();

        @Override
        public void write(char[] characters, int offset, int length) throws IOException {
            if (text.length() + length > MAX_OUTPUT_CHARS) {
                throw new IOException(file + ": the result is longer than " + MAX_OUTPUT_CHARS + " characters");
            }
            text.append(characters, offset, length);
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
    }
}
