package dev.rollcall.agent.cli.migrate;

import com.google.protobuf.Message;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.AuthRoleAddRequest;
import dev.rollcall.storage.api.AuthRoleGrantPermissionRequest;
import dev.rollcall.storage.api.AuthUserAddRequest;
import dev.rollcall.storage.api.AuthUserGrantRoleRequest;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.UserAddOptions;
import java.util.List;

/** Creates the users and roles of a store. What exists stays, so that the changes can be repeated after a failure. */
public interface AuthChanges {
    /** Sends a change, and ignores this error. */
    void change(EtcdError harmless, EtcdMethod method, Message request);

    default void addRole(String name, List<Permission> permissions) {
        var add = AuthRoleAddRequest.newBuilder().setName(name);
        change(EtcdError.ROLE_EXISTS, EtcdMethod.ROLE_ADD, add.build());
        for (Permission each : permissions) {
            var grant =
                    AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(each);
            change(EtcdError.ROLE_EXISTS, EtcdMethod.ROLE_GRANT_PERMISSION, grant.build());
        }
    }

    default void addUser(String name, String password) {
        var add = AuthUserAddRequest.newBuilder().setName(name).setPassword(password);
        add.setOptions(UserAddOptions.getDefaultInstance());
        change(EtcdError.USER_EXISTS, EtcdMethod.USER_ADD, add.build());
    }

    default void grant(String user, String role) {
        var grant = AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role);
        change(EtcdError.ROLE_EXISTS, EtcdMethod.USER_GRANT_ROLE, grant.build());
    }
}
