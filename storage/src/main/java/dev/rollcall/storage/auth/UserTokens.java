package dev.rollcall.storage.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.rollcall.storage.api.AccessToken;
import dev.rollcall.storage.api.User;
import java.util.ArrayList;
import java.util.List;

/** Reads and writes the long-lived tokens of a user, which are a field that its public message does not declare. */
public final class UserTokens {
    /** Begins the id of a record that says that a login has ended. */
    public static final String ENDED_LOGIN = "ended-";

    private static final int FIELD = 1_000;

    private UserTokens() {}

    /** Returns a new list, which the caller may modify. */
    public static List<AccessToken> of(User user) {
        List<AccessToken> tokens = new ArrayList<>();
        for (ByteString encoded : user.getUnknownFields().getField(FIELD).getLengthDelimitedList()) {
            try {
                tokens.add(AccessToken.parseFrom(encoded));
            } catch (InvalidProtocolBufferException e) {
                throw new IllegalStateException("a stored token cannot be decoded", e);
            }
        }
        return tokens;
    }

    /** Returns the user with these tokens instead of its own. */
    public static User with(User user, List<AccessToken> tokens) {
        UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
        tokens.forEach(token -> field.addLengthDelimited(token.toByteString()));
        UnknownFieldSet.Builder fields = UnknownFieldSet.newBuilder().addField(FIELD, field.build());
        return user.toBuilder().setUnknownFields(fields.build()).build();
    }
}
