// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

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
import dev.weir.api.v1.ListDeniedActionsRequest;
import dev.weir.api.v1.ListDeniedActionsResponse;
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
import dev.weir.client.SecurityAdmin;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Implements [SecurityAdmin] with the RPCs of `SecurityService`. Thread-safe.
final class DefaultSecurityAdmin implements SecurityAdmin {
    private final RetryingRpcClient rpc;

    DefaultSecurityAdmin(RetryingRpcClient rpc) {
        this.rpc = rpc;
    }

    @Override
    public WhoAmIResponse whoAmI() {
        return query(stub -> stub.whoAmI(WhoAmIRequest.getDefaultInstance()));
    }

    @Override
    public ListDeniedActionsResponse listDeniedActions(String topic, String group) {
        var request = ListDeniedActionsRequest.newBuilder().setTopic(topic).setGroup(group).build();
        return query(stub -> stub.listDeniedActions(request));
    }

    @Override
    public CreateUserResponse createUser(String name, String password) {
        var request = CreateUserRequest.newBuilder().setName(name).setPassword(password).build();
        return once(stub -> stub.createUser(request));
    }

    @Override
    public SetPasswordResponse setPassword(String name, String password) {
        var request = SetPasswordRequest.newBuilder().setName(name).setPassword(password).build();
        return repeatable(stub -> stub.setPassword(request));
    }

    @Override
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

    @Override
    public DeleteUserResponse deleteUser(String name) {
        var request = DeleteUserRequest.newBuilder().setName(name).build();
        return once(stub -> stub.deleteUser(request));
    }

    @Override
    public List<UserDescription> listUsers() {
        return allPages(
                (stub, token) ->
                        stub.listUsers(ListUsersRequest.newBuilder().setPageToken(token).build()),
                ListUsersResponse::getUsersList,
                ListUsersResponse::getNextPageToken);
    }

    @Override
    public BlockUsersResponse blockUsers(Collection<String> names) {
        var request = BlockUsersRequest.newBuilder().addAllNames(names).build();
        return repeatable(stub -> stub.blockUsers(request));
    }

    @Override
    public UnblockUsersResponse unblockUsers(Collection<String> names) {
        var request = UnblockUsersRequest.newBuilder().addAllNames(names).build();
        return repeatable(stub -> stub.unblockUsers(request));
    }

    @Override
    public List<String> listBlockedUsers() {
        return allPages(
                (stub, token) ->
                        stub.listBlockedUsers(
                                ListBlockedUsersRequest.newBuilder().setPageToken(token).build()),
                ListBlockedUsersResponse::getNamesList,
                ListBlockedUsersResponse::getNextPageToken);
    }

    @Override
    public CreateAclsResponse createAcls(Collection<AclBinding> acls) {
        var request = CreateAclsRequest.newBuilder().addAllAcls(acls).build();
        return repeatable(stub -> stub.createAcls(request));
    }

    @Override
    public DeleteAclsResponse deleteAcls(Collection<AclBindingFilter> filters) {
        var request = DeleteAclsRequest.newBuilder().addAllFilters(filters).build();
        return once(stub -> stub.deleteAcls(request));
    }

    @Override
    public List<AclBinding> listAcls() {
        return listAcls(AclBindingFilter.getDefaultInstance());
    }

    @Override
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

    @Override
    public AlterQuotasResponse alterQuotas(Collection<QuotaAlteration> changes) {
        var request = AlterQuotasRequest.newBuilder().addAllChanges(changes).build();
        return repeatable(stub -> stub.alterQuotas(request));
    }

    @Override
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
