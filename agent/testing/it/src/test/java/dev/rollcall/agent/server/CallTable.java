package dev.rollcall.agent.server;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.rollcall.storage.api.ElectionProto;
import dev.rollcall.storage.api.LockProto;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.Rpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes the gRPC calls of a table and compares the responses. A call is a line with its method and request in protobuf's text
 * format. The indented lines after it are the expected messages or the error:
 *
 * <pre>
 * Put key: "a"                       a call that must end after these responses
 *   2                                the revision in the header, then the other fields
 * w: Watch create_request { .. }     a named call, which stays open
 * w:                                 further responses to it
 * w: cancel
 * alice> Range key: "a"              a call with the token in the variable alice
 *   PERMISSION_DENIED: etcdserver: permission denied
 * $id                                keeps a value, or requires the value that it has
 * $_                                 any value except the default one
 *   0 member { ID: $id ..            any further fields
 *   etcd: 2                          where Rollcall intentionally differs, after a comment with the reason
 *   rollcall: 3
 * </pre>
 */
final class CallTable {
    private static final long TIMEOUT_SECONDS = 30;
    private static final String NO_RESPONSE = "no response";
    private static final String MORE = " ..";
    private static final Pattern CALL = Pattern.compile("(?:(\\w+): ?)?(?:(\\w+)> )?(\\w+)?(?: (.*))?");
    private static final Pattern VARIABLE = Pattern.compile("\\$(\\w+)");
    private static final Pattern LONG_STRING = Pattern.compile("\"(?:[^\"\\\\]|\\\\.){1000,}+\"");
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Map<String, MethodDescriptor> METHODS = new HashMap<>();

    static {
        for (FileDescriptor file :
                List.of(Rpc.getDescriptor(), LockProto.getDescriptor(), ElectionProto.getDescriptor())) {
            file.getServices()
                    .forEach(service -> service.getMethods().forEach(method -> METHODS.put(method.getName(), method)));
        }
    }

    private final String server;
    private final Channel channel;
    private final Map<String, String> variables = new HashMap<>();
    private final Map<String, Call> named = new HashMap<>();
    private final StringBuilder actual = new StringBuilder();

    /** @param server prefix of the responses that only this server gives */
    CallTable(String server, Channel channel) {
        this.server = server;
        this.channel = channel;
    }

    /** Makes all calls and returns the table with the actual responses, which is equal to the given one on success. */
    String run(String table) throws Exception {
        List<String> lines = table.lines().toList();
        int next = 0;
        while (next < lines.size()) {
            String line = lines.get(next++);
            actual.append(line).append('\n');
            if (line.isEmpty() || line.startsWith("#")) {
                continue;
            }
            int end = next;
            while (end < lines.size() && lines.get(end).startsWith("  ")) {
                end++;
            }
            try {
                call(line, lines.subList(next, end));
            } catch (IllegalStateException | TextFormat.ParseException e) {
                actual.append("  ").append(e.getMessage()).append('\n');
            }
            next = end;
        }
        for (Map.Entry<String, Call> call : named.entrySet()) {
            call.getValue().received.remove(Call.END);
            call.getValue()
                    .received
                    .forEach(line -> actual.append("unexpected response to ")
                            .append(call.getKey())
                            .append(": ")
                            .append(line)
                            .append('\n'));
        }
        return actual.toString();
    }

    private void call(String line, List<String> expected) throws Exception {
        Matcher parts = CALL.matcher(line);
        if (!parts.matches()) {
            throw new IllegalArgumentException(line);
        }
        String name = parts.group(1);
        String method = parts.group(3);
        Call call = name == null ? null : named.get(name);
        if (method != null && method.equals("cancel")) {
            Objects.requireNonNull(call, line).call.cancel("cancelled by the table", null);
            named.remove(name);
            return;
        }
        if (call == null || (method != null && call.isComplete())) {
            String user = parts.group(2);
            call = new Call(method(line, method), user == null ? null : value(user));
            if (name != null) {
                named.put(name, call);
            }
        }
        if (method != null) {
            call.send(substitute(parts.group(4) == null ? "" : parts.group(4)));
        }
        for (String each : expected) {
            String text = each.strip();
            String other = server.equals("etcd") ? "rollcall: " : "etcd: ";
            if (text.startsWith("#") || text.startsWith(other)) {
                actual.append(each).append('\n');
                continue;
            }
            String prefix = text.startsWith(server + ": ") ? server + ": " : "";
            String response = call.next();
            if (response == null) {
                return;
            }
            boolean equal = matches(text.substring(prefix.length()), response);
            actual.append(equal ? each : "  " + prefix + response).append('\n');
        }
        if (name == null) {
            String more = call.next();
            while (more != null) {
                actual.append("  ").append(more).append('\n');
                more = more.equals(NO_RESPONSE) ? null : call.next();
            }
        }
    }

    private static MethodDescriptor method(String line, @Nullable String name) {
        return Objects.requireNonNull(METHODS.get(name), () -> "no such method: " + line);
    }

    private String substitute(String request) {
        return VARIABLE.matcher(request).replaceAll(variable -> Matcher.quoteReplacement(value(variable.group(1))));
    }

    private String value(String variable) {
        String value = variables.get(variable);
        if (value == null) {
            throw new IllegalStateException("no value of $" + variable);
        }
        return value;
    }

    /** Compares a response, and keeps the values of new variables. */
    private boolean matches(String expected, String response) {
        StringBuilder pattern = new StringBuilder();
        List<String> unknown = new ArrayList<>();
        Matcher variable = VARIABLE.matcher(expected);
        int start = 0;
        while (variable.find()) {
            pattern.append(Pattern.quote(expected.substring(start, variable.start())));
            start = variable.end();
            String value = variables.get(variable.group(1));
            if (value == null) {
                unknown.add(variable.group(1));
                pattern.append("([^\" ]+)");
            } else {
                pattern.append(Pattern.quote(value));
            }
        }
        boolean more = expected.endsWith(MORE);
        pattern.append(Pattern.quote(expected.substring(start, expected.length() - (more ? MORE.length() : 0))));
        if (more) {
            pattern.append(" .*");
        }
        Matcher values = Pattern.compile(pattern.toString()).matcher(response);
        if (!values.matches()) {
            return false;
        }
        for (int i = 0; i < unknown.size(); i++) {
            if (!unknown.get(i).equals("_")) {
                variables.put(unknown.get(i), values.group(i + 1));
            }
        }
        return true;
    }

    /** A call in flight. Its responses and its error are kept as text. */
    private final class Call extends ClientCall.Listener<DynamicMessage> {
        private static final String END = "OK";

        private final MethodDescriptor method;
        private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
        private final ClientCall<DynamicMessage, DynamicMessage> call;

        Call(MethodDescriptor method, @Nullable String token) {
            this.method = method;
            this.call = channel.newCall(
                    io.grpc.MethodDescriptor.<DynamicMessage, DynamicMessage>newBuilder()
                            .setType(io.grpc.MethodDescriptor.MethodType.BIDI_STREAMING)
                            .setFullMethodName(method.getService().getFullName() + "/" + method.getName())
                            .setRequestMarshaller(marshaller(method.getInputType()))
                            .setResponseMarshaller(marshaller(method.getOutputType()))
                            .build(),
                    CallOptions.DEFAULT);
            Metadata headers = new Metadata();
            if (token != null) {
                headers.put(TOKEN, token);
            }
            call.start(this, headers);
            call.request(Integer.MAX_VALUE);
        }

        private static io.grpc.MethodDescriptor.Marshaller<DynamicMessage> marshaller(Descriptor type) {
            return ProtoUtils.marshaller(DynamicMessage.getDefaultInstance(type));
        }

        void send(String request) throws TextFormat.ParseException {
            DynamicMessage.Builder message = DynamicMessage.newBuilder(method.getInputType());
            TextFormat.merge(request, message);
            call.sendMessage(message.build());
            if (!method.isClientStreaming()) {
                call.halfClose();
            }
        }

        /** Whether no further request can be sent. */
        boolean isComplete() {
            return !method.isClientStreaming() || END.equals(received.peek());
        }

        /** Waits for a response or an error; null after the last one. */
        @Nullable
        String next() throws InterruptedException {
            String line = received.poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            if (line == null) {
                return NO_RESPONSE;
            }
            if (line.equals(END)) {
                received.add(END);
                return null;
            }
            return line;
        }

        @Override
        public void onMessage(DynamicMessage message) {
            received.add(text(message));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!status.isOk()) {
                received.add(status.getCode() + ": " + status.getDescription());
            }
            received.add(END);
        }
    }

    private static String text(DynamicMessage message) {
        FieldDescriptor field = message.getDescriptorForType().findFieldByName("header");
        if (field == null) {
            return TextFormat.printer().emittingSingleLine(true).printToString(message);
        }
        Message header = (Message) message.getField(field);
        StringBuilder text = new StringBuilder();
        for (FieldDescriptor each : header.getDescriptorForType().getFields()) {
            if (each.getNumber() == ResponseHeader.REVISION_FIELD_NUMBER) {
                text.insert(0, header.getField(each));
            } else if (!header.hasField(each)) {
                text.append(" without ").append(each.getName());
            }
        }
        String rest = TextFormat.printer()
                .emittingSingleLine(true)
                .printToString(message.toBuilder().clearField(field).build())
                // Go's protobuf prints one or two spaces in the text of an alarm, depending on the build.
                .replace("  alarm:", " alarm:");
        return LONG_STRING
                .matcher(text.append(' ').append(rest).toString().strip())
                .replaceAll("\"..\"");
    }
}
