// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.AclBinding;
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
import dev.weir.api.v1.QuotaEntity;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.SetPasswordRequest;
import dev.weir.api.v1.SetPasswordResponse;
import dev.weir.api.v1.UnblockUsersRequest;
import dev.weir.api.v1.UnblockUsersResponse;
import dev.weir.api.v1.UserDescription;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.api.v1.WhoAmIResponse;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.admin.access.AclService;
import dev.weir.broker.service.admin.access.PermissionService;
import dev.weir.broker.service.admin.access.QuotaService;
import dev.weir.broker.service.admin.access.UserBlockService;
import dev.weir.broker.service.admin.access.UserService;
import dev.weir.common.config.Secret;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Implements the `weir.v1.SecurityService` gRPC API with [UserService], [AclService] and
/// [QuotaService]. Thread-safe.
public final class SecurityGrpcHandler extends SecurityServiceGrpc.SecurityServiceImplBase {
    private static final String NOT_ENFORCED =
            "this node lets clients without credentials do everything, so users and ACLs do not"
                    + " protect it yet; set tls.dir, and do not name the client listener in"
                    + " insecure.listeners";
    private static final String PASSWORD_EXPOSED =
            "the password was sent over the network without TLS; set a new one over a TLS"
                    + " connection";

    /// Whether the current call crosses a network without TLS.
    private static final Context.Key<Boolean> IS_EXPOSED =
            Context.keyWithDefault("weir-exposed", false);

    private final UserService users;
    private final UserBlockService blocks;
    private final AclService acls;
    private final QuotaService quotas;
    private final PermissionService permissions;
    private final UnaryCallExecutor calls;

    private SecurityGrpcHandler(AdminServices services, UnaryCallExecutor calls) {
        users = services.users();
        blocks = services.blocks();
        acls = services.acls();
        quotas = services.quotas();
        permissions = services.permissions();
        this.calls = calls;
    }

    /// Returns the service for a gRPC server.
    public static ServerServiceDefinition bind(AdminServices services, UnaryCallExecutor calls) {
        return ServerInterceptors.intercept(
                new SecurityGrpcHandler(services, calls), new ExposureInterceptor());
    }

    @Override
    public void whoAmI(WhoAmIRequest request, StreamObserver<WhoAmIResponse> observer) {
        calls.execute(
                observer,
                caller -> CompletableFuture.completedStage(users.identify(caller)),
                identity ->
                        WhoAmIResponse.newBuilder()
                                .setName(identity.name())
                                .setAuthenticated(identity.isAuthenticated())
                                .setSuperUser(identity.isSuperUser())
                                .setSecurityEnforced(identity.isEnforced())
                                .build());
    }

    @Override
    public void listDeniedActions(
            ListDeniedActionsRequest request, StreamObserver<ListDeniedActionsResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        CompletableFuture.completedStage(
                                permissions.listDenied(
                                        request.getTopic(), request.getGroup(), caller)),
                SecurityMessages::deniedActions);
    }

    @Override
    public void createUser(CreateUserRequest request, StreamObserver<CreateUserResponse> observer) {
        calls.execute(
                observer,
                caller -> {
                    var response =
                            CreateUserResponse.newBuilder()
                                    .addAllWarnings(passwordWarnings(caller));
                    return users.create(
                                    request.getName(), new Secret<>(request.getPassword()), caller)
                            .thenApply(offset -> response.setMetadataOffset(offset).build());
                });
    }

    @Override
    public void setPassword(
            SetPasswordRequest request, StreamObserver<SetPasswordResponse> observer) {
        calls.execute(
                observer,
                caller -> {
                    var response =
                            SetPasswordResponse.newBuilder()
                                    .addAllWarnings(passwordWarnings(caller));
                    var password = new Secret<>(request.getPassword());
                    var changed =
                            request.getCurrentPassword().isEmpty()
                                    ? users.setPassword(request.getName(), password, caller)
                                    : users.changeOwnPassword(
                                            request.getName(),
                                            new Secret<>(request.getCurrentPassword()),
                                            password,
                                            caller);
                    return changed.thenApply(offset -> response.setMetadataOffset(offset).build());
                });
    }

    @Override
    public void deleteUser(DeleteUserRequest request, StreamObserver<DeleteUserResponse> observer) {
        calls.execute(
                observer,
                caller -> users.delete(request.getName(), caller),
                deleted ->
                        DeleteUserResponse.newBuilder()
                                .setMetadataOffset(deleted.metadataOffset())
                                .setRemainingAcls(deleted.remainingAcls())
                                .build());
    }

    @Override
    public void listUsers(ListUsersRequest request, StreamObserver<ListUsersResponse> observer) {
        calls.execute(
                observer, caller -> CompletableFuture.completedStage(userPage(request, caller)));
    }

    @Override
    public void blockUsers(BlockUsersRequest request, StreamObserver<BlockUsersResponse> observer) {
        calls.execute(
                observer,
                caller -> {
                    var response = BlockUsersResponse.newBuilder().addAllWarnings(warnings(caller));
                    return blocks.setBlocked(request.getNamesList(), true, caller)
                            .thenApply(offset -> response.setMetadataOffset(offset).build());
                });
    }

    @Override
    public void unblockUsers(
            UnblockUsersRequest request, StreamObserver<UnblockUsersResponse> observer) {
        calls.execute(
                observer,
                caller -> blocks.setBlocked(request.getNamesList(), false, caller),
                offset -> UnblockUsersResponse.newBuilder().setMetadataOffset(offset).build());
    }

    @Override
    public void listBlockedUsers(
            ListBlockedUsersRequest request, StreamObserver<ListBlockedUsersResponse> observer) {
        calls.execute(
                observer, caller -> CompletableFuture.completedStage(blockedPage(request, caller)));
    }

    @Override
    public void createAcls(CreateAclsRequest request, StreamObserver<CreateAclsResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        acls.createAll(
                                        request.getAclsList().stream()
                                                .map(SecurityMessages::acl)
                                                .toList(),
                                        caller)
                                .thenApply(
                                        created ->
                                                CreateAclsResponse.newBuilder()
                                                        .setMetadataOffset(created.metadataOffset())
                                                        .addAllWarnings(created.warnings())
                                                        .addAllWarnings(warnings(caller))
                                                        .build()));
    }

    @Override
    public void deleteAcls(DeleteAclsRequest request, StreamObserver<DeleteAclsResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        acls.deleteAll(
                                        request.getFiltersList().stream()
                                                .map(SecurityMessages::filter)
                                                .toList(),
                                        caller)
                                .thenApply(deletion -> deleted(deletion, caller)));
    }

    @Override
    public void listAcls(ListAclsRequest request, StreamObserver<ListAclsResponse> observer) {
        calls.execute(
                observer, caller -> CompletableFuture.completedStage(aclPage(request, caller)));
    }

    @Override
    public void alterQuotas(
            AlterQuotasRequest request, StreamObserver<AlterQuotasResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        quotas.alterAll(
                                request.getChangesList().stream()
                                        .map(SecurityMessages::change)
                                        .toList(),
                                request.getValidateOnly(),
                                caller),
                offset -> AlterQuotasResponse.newBuilder().setMetadataOffset(offset).build());
    }

    @Override
    public void listQuotas(ListQuotasRequest request, StreamObserver<ListQuotasResponse> observer) {
        calls.execute(
                observer, caller -> CompletableFuture.completedStage(quotaPage(request, caller)));
    }

    private ListUsersResponse userPage(ListUsersRequest request, RequestContext caller) {
        var after =
                ListPage.keyOf(request.getPageToken(), UserDescription.parser())
                        .map(UserDescription::getName)
                        .orElse("");
        var page =
                ListPage.of(
                        users.list(after, caller).map(SecurityMessages::user),
                        request.getPageSize(),
                        user -> user);
        return ListUsersResponse.newBuilder()
                .addAllUsers(page.items())
                .setNextPageToken(page.nextToken())
                .build();
    }

    private ListBlockedUsersResponse blockedPage(
            ListBlockedUsersRequest request, RequestContext caller) {
        var after =
                ListPage.keyOf(request.getPageToken(), UserDescription.parser())
                        .map(UserDescription::getName)
                        .orElse("");
        var page =
                ListPage.of(
                        blocks.list(after, caller),
                        request.getPageSize(),
                        name -> UserDescription.newBuilder().setName(name).build());
        return ListBlockedUsersResponse.newBuilder()
                .addAllNames(page.items())
                .setNextPageToken(page.nextToken())
                .build();
    }

    private ListAclsResponse aclPage(ListAclsRequest request, RequestContext caller) {
        var after =
                ListPage.keyOf(request.getPageToken(), AclBinding.parser())
                        .map(SecurityMessages::acl);
        var filter = SecurityMessages.filter(request.getFilter());
        var remaining =
                request.getUser().isEmpty()
                        ? acls.list(filter, after, caller)
                        : acls.listFor(request.getUser(), filter, after, caller);
        var page =
                ListPage.of(
                        remaining.map(SecurityMessages::binding),
                        request.getPageSize(),
                        acl -> acl);
        return ListAclsResponse.newBuilder()
                .addAllAcls(page.items())
                .setNextPageToken(page.nextToken())
                .build();
    }

    private ListQuotasResponse quotaPage(ListQuotasRequest request, RequestContext caller) {
        var after =
                ListPage.keyOf(request.getPageToken(), QuotaEntity.parser())
                        .map(SecurityMessages::entity);
        var page =
                ListPage.of(
                        quotas.list(after, caller).map(SecurityMessages::quotas),
                        request.getPageSize(),
                        EntityQuotas::getEntity);
        return ListQuotasResponse.newBuilder()
                .addAllQuotas(page.items())
                .setNextPageToken(page.nextToken())
                .build();
    }

    private DeleteAclsResponse deleted(AclService.Deletion deletion, RequestContext caller) {
        var deleted = deletion.deleted().stream().flatMap(List::stream).distinct().toList();
        return DeleteAclsResponse.newBuilder()
                .setMetadataOffset(deletion.outcomes().metadataOffset())
                .addAllAcls(
                        deleted.stream()
                                .limit(ListPage.MAX_ITEMS)
                                .map(SecurityMessages::binding)
                                .toList())
                .setDeletedCount(deleted.size())
                .addAllWarnings(warnings(caller))
                .build();
    }

    private List<String> warnings(RequestContext caller) {
        return users.identify(caller).isEnforced() ? List.of() : List.of(NOT_ENFORCED);
    }

    private List<String> passwordWarnings(RequestContext caller) {
        var warnings = new ArrayList<>(warnings(caller));
        if (IS_EXPOSED.get()) {
            warnings.add(PASSWORD_EXPOSED);
        }
        return warnings;
    }

    /// Sets [#IS_EXPOSED].
    private static final class ExposureInterceptor implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            var connection = call.getAttributes();
            boolean isExposed =
                    connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null
                            && connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
                                    instanceof InetSocketAddress remote
                            && !remote.getAddress().isLoopbackAddress();
            return Contexts.interceptCall(
                    Context.current().withValue(IS_EXPOSED, isExposed), call, headers, next);
        }
    }
}
