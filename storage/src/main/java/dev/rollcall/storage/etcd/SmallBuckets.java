package dev.rollcall.storage.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import dev.rollcall.storage.api.AlarmMember;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.auth.AuthRows;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.LeaseRow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of etcd's buckets other than {@code key}: settings, leases, users, roles and alarms. Source: etcd v3.7, {@code
 * server/storage/schema}.
 */
final class SmallBuckets {
    private static final List<String> REQUIRED =
            List.of(KeyBucket.NAME, "meta", "lease", "auth", "authUsers", "authRoles");
    private static final List<String> OPTIONAL = List.of("alarm", "cluster", "members", "members_removed");

    private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\..*");
    private static final int MAJOR = 3;
    private static final int MINOR_MAX = 7;
    private static final long TTL_MAX = 9_000_000_000L;
    private static final long INDEX_MAX = 1L << 60;

    final List<LeaseRow> leases = new ArrayList<>();
    final List<AuthRow> auth = new ArrayList<>();
    final List<String> warnings = new ArrayList<>();
    /** Major and minor version of etcd; empty if the file has none. */
    final String version;
    /** Position in etcd's log, at least 1. The new log continues there, because etcd's tokens contain an index. */
    final long index;

    final long term;
    final long compactScheduled;
    final long compactFinished;
    final boolean authEnabled;
    final int members;

    private final BoltFile file;
    /** Entries of the buckets with fixed keys, by {@code bucket/key}. */
    private final Map<String, byte[]> settings = new HashMap<>();

    SmallBuckets(BoltFile file) throws IOException {
        this.file = file;
        if (!file.has(KeyBucket.NAME) && !file.has("meta")) {
            throw new IOException(
                    file.path() + " is not a snapshot of etcd: it is a bbolt database of another program");
        }
        for (String bucket : List.of("meta", "cluster", "auth")) {
            file.forEach(bucket, (key, value) -> settings.put(bucket + "/" + text(key), value));
        }
        String cluster = version("cluster/clusterVersion");
        String storage = version("meta/storageVersion");
        version = storage.isEmpty() ? cluster : storage;
        checkBuckets();
        index = Math.max(1, number("meta/consistent_index"));
        term = Math.max(1, number("meta/term"));
        compactFinished = revision("meta/finishedCompactRev");
        compactScheduled = Math.max(compactFinished, revision("meta/scheduledCompactRev"));
        byte[] enabled = settings.getOrDefault("auth/authEnabled", new byte[1]);
        if (enabled.length != 1 || (enabled[0] & ~1) != 0) {
            throw file.damaged("auth/authEnabled is invalid");
        }
        authEnabled = enabled[0] == 1;
        readLeases();
        readAuth();
        readAlarms();
        members = countMembers();
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private String version(String setting) throws IOException {
        String text = text(settings.getOrDefault(setting, new byte[0]));
        if (text.isEmpty()) {
            return "";
        }
        Matcher parts = VERSION.matcher(text);
        if (!parts.matches()) {
            throw file.damaged(setting + " is invalid");
        }
        int major = Integer.parseInt(parts.group(1));
        int minor = Integer.parseInt(parts.group(2));
        if (major > MAJOR || (major == MAJOR && minor > MINOR_MAX)) {
            throw new IOException(file.path() + " is a snapshot of etcd " + major + "." + minor
                    + ", this version reads those up to " + MAJOR + "." + MINOR_MAX
                    + ": use a newer version, or downgrade etcd first");
        }
        return major + "." + minor;
    }

    private void checkBuckets() throws IOException {
        for (String bucket : REQUIRED) {
            if (!file.has(bucket)) {
                throw file.damaged("it has no bucket '" + bucket + "'");
            }
        }
        for (String bucket : file.buckets()) {
            if (!REQUIRED.contains(bucket) && !OPTIONAL.contains(bucket)) {
                warnings.add("the bucket '" + bucket + "' is unknown, and is not restored");
            }
        }
    }

    private long number(String setting) throws IOException {
        byte[] bytes = settings.getOrDefault(setting, new byte[Long.BYTES]);
        long number = bytes.length == Long.BYTES ? ByteBuffer.wrap(bytes).getLong() : -1;
        if (number < 0 || number > INDEX_MAX) {
            throw file.damaged(setting + " is invalid");
        }
        return number;
    }

    private long revision(String setting) throws IOException {
        byte[] bytes = settings.get(setting);
        return bytes == null ? 0 : KeyBucket.revision(file, bytes);
    }

    /** The fields of a lease are its id, its TTL, and the time that was left at the last checkpoint. */
    private void readLeases() throws IOException {
        int[] checkpointed = {0};
        file.forEach("lease", (key, value) -> {
            UnknownFieldSet lease;
            try {
                lease = UnknownFieldSet.parseFrom(value);
            } catch (InvalidProtocolBufferException e) {
                throw file.damaged("a lease cannot be decoded");
            }
            long id = field(lease, 1);
            long ttl = field(lease, 2);
            if (id == 0 || key.length != Long.BYTES || ByteBuffer.wrap(key).getLong() != id || ttl > TTL_MAX) {
                throw file.damaged("lease " + Long.toHexString(id) + " is invalid");
            }
            leases.add(new LeaseRow(id, Math.max(1, ttl), index));
            checkpointed[0] += field(lease, 3) > 0 ? 1 : 0;
        });
        if (checkpointed[0] > 0) {
            warnings.add("leases with a checkpoint of their remaining time: " + checkpointed[0]
                    + ". Like all leases, they start again with their whole TTL");
        }
    }

    private static long field(UnknownFieldSet message, int number) {
        List<Long> values = message.getField(number).getVarintList();
        return values.isEmpty() ? 0 : values.get(values.size() - 1);
    }

    private void readAuth() throws IOException {
        file.forEach("authUsers", (key, value) -> {
            User user = parse(User.parser(), value, "a user");
            checkName(key, user.getName(), "user");
            if (user.getName().toStringUtf8().length() > Principal.NAME_MAX) {
                throw new IOException(file.path() + " has a user whose name is longer than " + Principal.NAME_MAX
                        + " characters: delete it in etcd, and save another snapshot");
            }
            auth.add(AuthRows.of(user));
        });
        file.forEach("authRoles", (key, value) -> {
            Role role = parse(Role.parser(), value, "a role");
            checkName(key, role.getName(), "role");
            auth.add(AuthRows.of(role));
        });
        if (authEnabled && count(AuthRow.Kind.USER) == 0) {
            throw file.damaged("authentication is enabled, but there is no user");
        }
        long revision = number("auth/authRevision");
        long unused = AuthState.EMPTY.revision();
        if (!auth.isEmpty() || revision > unused) {
            auth.add(AuthRows.settings(authEnabled, Math.max(revision, unused + 1)));
        }
    }

    private void checkName(byte[] key, ByteString name, String kind) throws IOException {
        if (!name.equals(ByteString.copyFrom(key))) {
            throw file.damaged("a " + kind + " is stored under another name");
        }
        if (!name.isValidUtf8()) {
            throw new IOException(file.path() + " has a " + kind + " whose name is not UTF-8, '" + name.toStringUtf8()
                    + "': delete it in etcd, and save another snapshot");
        }
    }

    /** Number of users or roles. */
    long count(AuthRow.Kind kind) {
        return auth.stream().filter(row -> row.kind() == kind).count();
    }

    private int countMembers() throws IOException {
        int[] count = {0};
        file.forEach("members", (key, value) -> count[0]++);
        return count[0];
    }

    private void readAlarms() throws IOException {
        file.forEach("alarm", (key, value) -> {
            AlarmMember alarm = parse(AlarmMember.parser(), key, "an alarm");
            String advice =
                    alarm.getAlarm() == AlarmType.CORRUPT ? ": make sure that the snapshot is of another member" : "";
            warnings.add("the alarm " + alarm.getAlarm() + " of etcd's member " + Long.toHexString(alarm.getMemberID())
                    + " is not restored" + advice);
        });
    }

    /** Unknown fields are dropped, because a member keeps the tokens of a user in one. */
    private <T extends Message> T parse(Parser<T> parser, byte[] bytes, String what) throws IOException {
        try {
            return DiscardUnknownFieldsParser.wrap(parser).parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw file.damaged(what + " cannot be decoded");
        }
    }
}
