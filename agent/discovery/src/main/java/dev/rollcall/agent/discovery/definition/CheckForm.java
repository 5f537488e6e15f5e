package dev.rollcall.agent.discovery.definition;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusCodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A health check in a {@link ServiceForm}. It has one of the first six keys.
 *
 * @param target a URL, whose scheme is the type
 * @param tag without it, the check decides the status
 */
record CheckForm(
        @Nullable String http,
        @Nullable String tcp,
        @Nullable String grpc,

        @JsonDeserialize(using = Scalars.Words.class) @Nullable
        List<String> command,

        @Nullable Duration ttl,
        @Nullable String target,
        @Nullable String id,
        @Nullable String name,
        @Nullable String notes,
        @Forms.NeedsValue @Nullable String tag,
        @Nullable Duration deregisterAfter,
        @Nullable Status initialStatus,
        @Nullable Duration interval,
        @Nullable Duration timeout,

        @JsonDeserialize(using = Scalars.UpTo100.class) @Nullable
        Integer rise,

        @JsonDeserialize(using = Scalars.UpTo100.class) @Nullable
        Integer fall,

        @Nullable Boolean tls,
        @Nullable Boolean heartbeat,
        @Nullable String caFile,
        @Nullable Boolean tlsVerify,
        @Nullable String method,

        @JsonFormat(with = JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY) @Nullable
        Map<String, List<String>> headers,

        @Nullable String body,

        @JsonFormat(with = JsonFormat.Feature.ACCEPT_SINGLE_VALUE_AS_ARRAY) @Nullable
        List<String> status,

        @Nullable Boolean followRedirects) {

    CheckDefinition definition(boolean mayReadFiles) {
        if (!mayReadFiles && caFile != null) {
            throw new FormException("a request cannot name a 'ca-file': use a services file");
        }
        CheckAction.Type type = type();
        requireSuitable(type);
        CheckDefinition.Builder check = CheckDefinition.of(action(type));
        Optional.ofNullable(tag).ifPresent(check::tag);
        if (Objects.requireNonNullElse(heartbeat, false)) {
            // Any limit starts the timer, whose time is the TTL of the heartbeat.
            check.deregisterAfter(CheckDefinition.MIN_DEREGISTER_AFTER);
        }
        Optional.ofNullable(id).ifPresent(check::id);
        Optional.ofNullable(name).ifPresent(check::name);
        Optional.ofNullable(notes).ifPresent(check::notes);
        Optional.ofNullable(interval).ifPresent(check::interval);
        Optional.ofNullable(timeout).ifPresent(check::timeout);
        Optional.ofNullable(rise).ifPresent(check::rise);
        Optional.ofNullable(fall).ifPresent(check::fall);
        Optional.ofNullable(initialStatus).ifPresent(check::initialStatus);
        Optional.ofNullable(deregisterAfter).ifPresent(check::deregisterAfter);
        return check.build();
    }

    private CheckAction.Type type() {
        if (Stream.of(http, tcp, grpc, command, ttl, target)
                        .filter(Objects::nonNull)
                        .count()
                != 1) {
            throw new FormException("a check needs exactly one of http, tcp, grpc, command, ttl, target");
        }
        if (target != null) {
            return FormException.within(() -> CheckAction.parse(target).type(), "target");
        }
        if (command != null || ttl != null) {
            return command != null ? CheckAction.Type.COMMAND : CheckAction.Type.TTL;
        }
        return http != null ? CheckAction.Type.HTTP : tcp != null ? CheckAction.Type.TCP : CheckAction.Type.GRPC;
    }

    private void requireSuitable(CheckAction.Type type) {
        if (type != CheckAction.Type.HTTP) {
            refuse(type, "method", method);
            refuse(type, "headers", headers);
            refuse(type, "body", body);
            refuse(type, "status", status);
            refuse(type, "follow-redirects", followRedirects);
        }
        if (type != CheckAction.Type.TCP && type != CheckAction.Type.GRPC) {
            refuse(type, "tls", tls);
        }
        if (type == CheckAction.Type.COMMAND || type == CheckAction.Type.TTL) {
            refuse(type, "ca-file", caFile);
            refuse(type, "tls-verify", tlsVerify);
        }
        if (type == CheckAction.Type.TTL) {
            refuse(type, "interval", interval);
            refuse(type, "timeout", timeout);
            refuse(type, "rise", rise);
            refuse(type, "fall", fall);
        } else {
            refuse(type, "heartbeat", heartbeat);
        }
    }

    private static void refuse(CheckAction.Type type, String key, @Nullable Object value) {
        if (value != null) {
            throw new FormException("'" + key + "' does not apply to a " + type.text() + " check", key);
        }
    }

    private CheckAction action(CheckAction.Type type) {
        if (command != null) {
            return new CheckAction.Command(command);
        }
        if (ttl != null) {
            return new CheckAction.Ttl(ttl, Objects.requireNonNullElse(heartbeat, false));
        }
        String given = Stream.of(http, tcp, grpc, target)
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
        return type == CheckAction.Type.HTTP ? request(given) : connection(type, given);
    }

    private CheckAction request(String url) {
        Map<String, List<String>> merged = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        if (headers != null) {
            headers.forEach((key, values) ->
                    merged.computeIfAbsent(key, first -> new ArrayList<>()).addAll(values));
        }
        return new CheckAction.Http(
                url,
                Objects.requireNonNullElse(method, "GET"),
                merged,
                Objects.requireNonNullElse(body, ""),
                status == null ? StatusCodes.SUCCESS : StatusCodes.parse(String.join(",", status)),
                Objects.requireNonNullElse(followRedirects, false),
                tlsOptions());
    }

    /** Returns a tcp or grpc check, whose address may have a scheme. */
    private CheckAction connection(CheckAction.Type type, String address) {
        String tlsScheme = type == CheckAction.Type.TCP ? "tls://" : "grpcs://";
        String plainScheme = type.text() + "://";
        boolean secure = Objects.requireNonNullElse(tls, caFile != null || tlsVerify != null);
        String scheme = address.contains("://") ? address.substring(0, address.indexOf("://") + "://".length()) : "";
        String url = address;
        if (scheme.isEmpty() || scheme.equalsIgnoreCase(plainScheme)) {
            url = (secure ? tlsScheme : plainScheme) + address.substring(scheme.length());
        } else if (!scheme.equalsIgnoreCase(tlsScheme)) {
            throw new FormException(
                    "the scheme " + scheme + " contradicts the key '" + type.text() + "': make them agree");
        } else if (tls != null && !tls) {
            throw new FormException("'tls: false' contradicts " + scheme + ": remove one of them");
        }
        CheckTls options = tlsOptions();
        CheckAction action = CheckAction.parse(url);
        return options == null ? action : action.withTls(options);
    }

    private @Nullable CheckTls tlsOptions() {
        if (caFile == null && tlsVerify == null) {
            return null;
        }
        String file = caFile == null ? null : FormException.value("ca-file", caFile, CheckConfig::caFile);
        return new CheckTls(file, Objects.requireNonNullElse(tlsVerify, true));
    }
}
