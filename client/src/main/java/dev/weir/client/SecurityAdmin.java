// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclBindingFilter;
import dev.weir.api.v1.AlterQuotasResponse;
import dev.weir.api.v1.BlockUsersResponse;
import dev.weir.api.v1.CreateAclsResponse;
import dev.weir.api.v1.CreateUserResponse;
import dev.weir.api.v1.DeleteAclsResponse;
import dev.weir.api.v1.DeleteUserResponse;
import dev.weir.api.v1.EntityQuotas;
import dev.weir.api.v1.ListDeniedActionsResponse;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.SetPasswordResponse;
import dev.weir.api.v1.UnblockUsersResponse;
import dev.weir.api.v1.UserDescription;
import dev.weir.api.v1.WhoAmIResponse;

import java.util.Collection;
import java.util.List;

/// Manages users, ACLs and quotas. Obtain it from [Admin#security].
///
/// Thread-safe. Methods block, and throw a [ClientException] as those of [Admin] do. Changing users
/// or ACLs requires `ALTER` on the cluster, and listing them requires `DESCRIBE`. Changing quotas
/// requires `ALTER_CONFIGS`, and listing them requires `DESCRIBE_CONFIGS`.
public interface SecurityAdmin {

    /// Returns the principal as which a node sees this client. Requires no permission.
    WhoAmIResponse whoAmI();

    /// Returns the actions that this client may not take. Requires no permission.
    ///
    /// @param topic a topic name, or empty to skip the actions that need one
    /// @param group a group id, or empty to skip the actions that need one
    /// @throws ClientException.Rejected with `INVALID_TOPIC_NAME` or `INVALID_REQUEST`
    ListDeniedActionsResponse listDeniedActions(String topic, String group);

    /// Creates a user who can log in with a password. The password is sent to a node, so the
    /// connection should use TLS.
    ///
    /// @throws ClientException.Rejected with `USER_EXISTS` or `INVALID_REQUEST`
    CreateUserResponse createUser(String name, String password);

    /// Replaces a user's password.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_USER` or `INVALID_REQUEST`
    SetPasswordResponse setPassword(String name, String password);

    /// Replaces the password of the user as which this client is logged in. It needs no permission.
    /// Logins with the old password end, including this client's.
    ///
    /// @throws ClientException.Rejected with `ACL_DENIED` if `name` is another user or
    ///   `currentPassword` is wrong
    SetPasswordResponse changeOwnPassword(String name, String currentPassword, String newPassword);

    /// Deletes a user's password. Its ACLs and quotas remain.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_USER`
    DeleteUserResponse deleteUser(String name);

    /// Returns the users that have a password, sorted by name.
    List<UserDescription> listUsers();

    /// Blocks users, whatever credentials they have. Every node closes their connections and
    /// refuses their logins. A block never applies to a super user.
    ///
    /// @param names 1 to 10,000 names, without that of the caller
    /// @throws ClientException.Rejected with `INVALID_REQUEST`
    BlockUsersResponse blockUsers(Collection<String> names);

    /// Removes the blocks of users. Succeeds also for a user that is not blocked.
    ///
    /// @param names 1 to 10,000 names
    UnblockUsersResponse unblockUsers(Collection<String> names);

    /// Returns the names of the blocked users, sorted.
    List<String> listBlockedUsers();

    /// Creates the ACLs that do not exist yet. A request with an invalid ACL changes nothing.
    ///
    /// @param acls 1 to 10,000 ACLs
    /// @throws ClientException.Rejected with `INVALID_REQUEST`
    CreateAclsResponse createAcls(Collection<AclBinding> acls);

    /// Deletes the ACLs that match any of the filters. An empty filter matches every ACL.
    ///
    /// @param filters 1 to 10,000 filters
    DeleteAclsResponse deleteAcls(Collection<AclBindingFilter> filters);

    /// Returns all ACLs, sorted by principal and resource.
    List<AclBinding> listAcls();

    /// Returns the ACLs that match `filter`, sorted by principal and resource.
    List<AclBinding> listAcls(AclBindingFilter filter);

    /// Sets and removes quotas. A request with an invalid change changes nothing.
    ///
    /// @param changes 1 to 10,000 changes
    /// @throws ClientException.Rejected with `INVALID_REQUEST`
    AlterQuotasResponse alterQuotas(Collection<QuotaAlteration> changes);

    /// Returns all quotas, sorted by entity.
    List<EntityQuotas> listQuotas();
}
