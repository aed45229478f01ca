// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclBindingFilter;
import dev.weir.api.v1.AlterQuotasRequest;
import dev.weir.api.v1.AlterQuotasResponse;
import dev.weir.api.v1.BlockUsersRequest;
import dev.weir.api.v1.BlockUsersResponse;
import dev.weir.api.v1.CreateAclsRequest;
import dev.weir.api.v1.CreateAclsResponse;
import dev.weir.api.v1.CreateUserRequest;
import dev.weir.api.v1.CreateUserResponse;
import dev.weir.api.v1.DeleteAclsRequest;
import dev.weir.api.v1.DeleteAclsResponse;
import dev.weir.api.v1.DeleteUserRequest;
import dev.weir.api.v1.DeleteUserResponse;
import dev.weir.api.v1.EntityQuotas;
import dev.weir.api.v1.ListAclsRequest;
import dev.weir.api.v1.ListAclsResponse;
import dev.weir.api.v1.ListBlockedUsersRequest;
import dev.weir.api.v1.ListBlockedUsersResponse;
import dev.weir.api.v1.ListQuotasRequest;
import dev.weir.api.v1.ListQuotasResponse;
import dev.weir.api.v1.ListUsersRequest;
import dev.weir.api.v1.ListUsersResponse;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.SecurityServiceGrpc.SecurityServiceBlockingStub;
import dev.weir.api.v1.SetPasswordRequest;
import dev.weir.api.v1.SetPasswordResponse;
import dev.weir.api.v1.UnblockUsersRequest;
import dev.weir.api.v1.UnblockUsersResponse;
import dev.weir.api.v1.UserDescription;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.api.v1.WhoAmIResponse;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Manages users, ACLs and quotas. Obtain it from [Admin#security].
///
/// Thread-safe. Methods block, and throw a [ClientException] as those of [Admin] do. Users and ACLs
/// require `ALTER` on the cluster to change and `DESCRIBE` to list; quotas require `ALTER_CONFIGS`
/// and `DESCRIBE_CONFIGS`. Changes are rejected with `FEATURE_LEVEL_TOO_LOW` until an upgraded
/// cluster has been finalized.
public final class SecurityAdmin {
    private final RetryingRpcClient rpc;

    SecurityAdmin(RetryingRpcClient rpc) {
        this.rpc = rpc;
    }

    /// Returns the principal as which a node sees this client. Requires no permission.
    public WhoAmIResponse whoAmI() {
        return query(stub -> stub.whoAmI(WhoAmIRequest.getDefaultInstance()));
    }

    /// Creates a user who can log in with a password. The password is sent to a node, so the
    /// connection should use TLS.
    ///
    /// @throws ClientException.Rejected with `USER_EXISTS` or `INVALID_REQUEST`
    public CreateUserResponse createUser(String name, String password) {
        var request = CreateUserRequest.newBuilder().setName(name).setPassword(password).build();
        return once(stub -> stub.createUser(request));
    }

    /// Replaces a user's password.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_USER` or `INVALID_REQUEST`
    public SetPasswordResponse setPassword(String name, String password) {
        var request = SetPasswordRequest.newBuilder().setName(name).setPassword(password).build();
        return repeatable(stub -> stub.setPassword(request));
    }

    /// Replaces the password of the user as which this client is logged in. It needs no permission.
    /// Logins with the old password end, including this client's.
    ///
    /// @throws ClientException.Rejected with `ACL_DENIED` if `name` is another user or
    ///   `currentPassword` is wrong
    public SetPasswordResponse changeOwnPassword(
            String name, String currentPassword, String newPassword) {
        var request =
                SetPasswordRequest.newBuilder()
                        .setName(name)
                        .setCurrentPassword(currentPassword)
                        .setPassword(newPassword)
                        .build();
        return once(stub -> stub.setPassword(request));
    }

    /// Deletes a user's password. Its ACLs and quotas remain.
    ///
    /// @throws ClientException.Rejected with `UNKNOWN_USER`
    public DeleteUserResponse deleteUser(String name) {
        var request = DeleteUserRequest.newBuilder().setName(name).build();
        return once(stub -> stub.deleteUser(request));
    }

    /// Returns the users that have a password, sorted by name.
    public List<UserDescription> listUsers() {
        return allPages(
                (stub, token) ->
                        stub.listUsers(ListUsersRequest.newBuilder().setPageToken(token).build()),
                ListUsersResponse::getUsersList,
                ListUsersResponse::getNextPageToken);
    }

    /// Blocks users, whatever credentials they have. Every node closes their connections and
    /// refuses their logins. A block never applies to a super user.
    ///
    /// @param names 1 to 10,000 names, without that of the caller
    /// @throws ClientException.Rejected with `INVALID_REQUEST`
    public BlockUsersResponse blockUsers(Collection<String> names) {
        var request = BlockUsersRequest.newBuilder().addAllNames(names).build();
        return repeatable(stub -> stub.blockUsers(request));
    }

    /// Removes the blocks of users. Succeeds also for a user that is not blocked.
    ///
    /// @param names 1 to 10,000 names
    public UnblockUsersResponse unblockUsers(Collection<String> names) {
        var request = UnblockUsersRequest.newBuilder().addAllNames(names).build();
        return repeatable(stub -> stub.unblockUsers(request));
    }

    /// Returns the names of the blocked users, sorted.
    public List<String> listBlockedUsers() {
        return allPages(
                (stub, token) ->
                        stub.listBlockedUsers(
                                ListBlockedUsersRequest.newBuilder().setPageToken(token).build()),
                ListBlockedUsersResponse::getNamesList,
                ListBlockedUsersResponse::getNextPageToken);
    }

    /// Creates the ACLs that do not exist yet. A request with an invalid ACL changes nothing.
    ///
    /// @param acls 1 to 10,000 ACLs
    /// @throws ClientException.Rejected with `INVALID_REQUEST`
    public CreateAclsResponse createAcls(Collection<AclBinding> acls) {
        var request = CreateAclsRequest.newBuilder().addAllAcls(acls).build();
        return repeatable(stub -> stub.createAcls(request));
    }

    /// Deletes the ACLs that match any of the filters. An empty filter matches every ACL.
    ///
    /// @param filters 1 to 10,000 filters
    public DeleteAclsResponse deleteAcls(Collection<AclBindingFilter> filters) {
        var request = DeleteAclsRequest.newBuilder().addAllFilters(filters).build();
        return once(stub -> stub.deleteAcls(request));
    }

    /// Returns all ACLs, sorted by principal and resource.
    public List<AclBinding> listAcls() {
        return listAcls(AclBindingFilter.getDefaultInstance());
    }

    /// Returns the ACLs that match `filter`, sorted by principal and resource.
    public List<AclBinding> listAcls(AclBindingFilter filter) {
        return allPages(
                (stub, token) ->
                        stub.listAcls(
                                ListAclsRequest.newBuilder()
                                        .setFilter(filter)
                                        .setPageToken(token)
                                        .build()),
                ListAclsResponse::getAclsList,
                ListAclsResponse::getNextPageToken);
    }

    /// Sets and removes quotas. A request with an invalid change changes nothing.
    ///
    /// @param changes 1 to 10,000 changes
    /// @throws ClientException.Rejected with `INVALID_REQUEST`
    public AlterQuotasResponse alterQuotas(Collection<QuotaAlteration> changes) {
        var request = AlterQuotasRequest.newBuilder().addAllChanges(changes).build();
        return repeatable(stub -> stub.alterQuotas(request));
    }

    /// Returns all quotas, sorted by entity.
    public List<EntityQuotas> listQuotas() {
        return allPages(
                (stub, token) ->
                        stub.listQuotas(ListQuotasRequest.newBuilder().setPageToken(token).build()),
                ListQuotasResponse::getQuotasList,
                ListQuotasResponse::getNextPageToken);
    }

    private <P, T> List<T> allPages(
            BiFunction<SecurityServiceBlockingStub, String, P> call,
            Function<P, List<T>> items,
            Function<P, String> nextToken) {
        var all = new ArrayList<T>();
        var next = "";
        do {
            var token = next;
            var page = query(stub -> call.apply(stub, token));
            all.addAll(items.apply(page));
            next = nextToken.apply(page);
        } while (!next.isEmpty());
        return List.copyOf(all);
    }

    private <T> T query(Function<SecurityServiceBlockingStub, T> call) {
        return rpc.query(SecurityServiceGrpc::newBlockingStub, call);
    }

    /// Sends a change that leads to the same state if it is applied twice.
    private <T> T repeatable(Function<SecurityServiceBlockingStub, T> change) {
        return rpc.mutateIdempotently(SecurityServiceGrpc::newBlockingStub, change);
    }

    /// Sends a change whose repetition would fail, or report that there was nothing to do.
    private <T> T once(Function<SecurityServiceBlockingStub, T> change) {
        return rpc.mutate(SecurityServiceGrpc::newBlockingStub, change);
    }
}
