// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.schema;

import dev.weir.api.v1.AlterSchemaSettingsRequest;
import dev.weir.api.v1.AlterSchemaSettingsResponse;
import dev.weir.api.v1.CheckSchemaCompatibilityRequest;
import dev.weir.api.v1.CheckSchemaCompatibilityResponse;
import dev.weir.api.v1.DeleteSchemaVersionsRequest;
import dev.weir.api.v1.DeleteSchemaVersionsResponse;
import dev.weir.api.v1.DescribeSchemaRegistryRequest;
import dev.weir.api.v1.DescribeSchemaRegistryResponse;
import dev.weir.api.v1.GetSchemaRequest;
import dev.weir.api.v1.GetSchemaResponse;
import dev.weir.api.v1.GetSchemaSettingsRequest;
import dev.weir.api.v1.GetSchemaSettingsResponse;
import dev.weir.api.v1.GetSchemaVersionRequest;
import dev.weir.api.v1.GetSchemaVersionResponse;
import dev.weir.api.v1.ListSchemaReferrersRequest;
import dev.weir.api.v1.ListSchemaReferrersResponse;
import dev.weir.api.v1.ListSchemaVersionsRequest;
import dev.weir.api.v1.ListSchemaVersionsResponse;
import dev.weir.api.v1.ListSubjectsRequest;
import dev.weir.api.v1.ListSubjectsResponse;
import dev.weir.api.v1.LookupSchemaRequest;
import dev.weir.api.v1.LookupSchemaResponse;
import dev.weir.api.v1.RaiseNextSchemaIdRequest;
import dev.weir.api.v1.RaiseNextSchemaIdResponse;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.RegisterSchemaResponse;
import dev.weir.api.v1.SchemaServiceGrpc;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.wire.SchemaMessages;
import dev.weir.schema.SchemaLimits;

import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletableFuture;

/// Implements the `weir.v1.SchemaService` gRPC API with [SchemaService].
public final class SchemaGrpcHandler extends SchemaServiceGrpc.SchemaServiceImplBase {
    private final SchemaService service;
    private final UnaryCallExecutor calls;

    public SchemaGrpcHandler(SchemaService service, UnaryCallExecutor calls) {
        this.service = service;
        this.calls = calls;
    }

    @Override
    public void registerSchema(
            RegisterSchemaRequest request, StreamObserver<RegisterSchemaResponse> observer) {
        calls.execute(
                observer,
                caller -> service.register(caller, SchemaMessages.fromProto(request)),
                version ->
                        RegisterSchemaResponse.newBuilder()
                                .setVersion(SchemaMessages.toProto(version))
                                .build());
    }

    @Override
    public void lookupSchema(
            LookupSchemaRequest request, StreamObserver<LookupSchemaResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.lookup(
                                caller,
                                request.getSubject(),
                                SchemaMessages.fromProto(request.getDefinition()),
                                request.getNormalize(),
                                request.getIncludeDeleted()),
                version ->
                        LookupSchemaResponse.newBuilder()
                                .setVersion(SchemaMessages.toProto(version))
                                .build());
    }

    @Override
    public void checkSchemaCompatibility(
            CheckSchemaCompatibilityRequest request,
            StreamObserver<CheckSchemaCompatibilityResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.checkCompatibility(
                                caller,
                                request.getSubject(),
                                SchemaMessages.fromProto(request.getDefinition()),
                                request.getVersion()),
                conflicts ->
                        CheckSchemaCompatibilityResponse.newBuilder()
                                .addAllIncompatibilities(
                                        conflicts.stream().map(SchemaMessages::toProto).toList())
                                .setTruncated(
                                        conflicts.size() >= SchemaLimits.MAX_INCOMPATIBILITIES)
                                .build());
    }

    @Override
    public void getSchema(GetSchemaRequest request, StreamObserver<GetSchemaResponse> observer) {
        calls.execute(observer, caller -> read(caller, request));
    }

    @Override
    public void getSchemaVersion(
            GetSchemaVersionRequest request, StreamObserver<GetSchemaVersionResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.version(
                                caller,
                                request.getSubject(),
                                orLatest(request.getVersion()),
                                request.getIncludeDeleted()),
                version ->
                        GetSchemaVersionResponse.newBuilder()
                                .setVersion(SchemaMessages.toProto(version))
                                .build());
    }

    @Override
    public void listSubjects(
            ListSubjectsRequest request, StreamObserver<ListSubjectsResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.subjects(
                                caller,
                                request.getPrefix(),
                                request.getIncludeInactive(),
                                request.getAfterSubject(),
                                request.getAllowStale()),
                page ->
                        ListSubjectsResponse.newBuilder()
                                .addAllSubjects(
                                        page.items().stream().map(SchemaMessages::toProto).toList())
                                .setMore(page.hasMore())
                                .build());
    }

    @Override
    public void listSchemaVersions(
            ListSchemaVersionsRequest request,
            StreamObserver<ListSchemaVersionsResponse> observer) {
        calls.execute(
                observer,
                caller -> service.versions(caller, SchemaMessages.fromProto(request)),
                page ->
                        ListSchemaVersionsResponse.newBuilder()
                                .setStale(page.isStale())
                                .addAllVersions(
                                        page.items().stream().map(SchemaMessages::toProto).toList())
                                .setMore(page.hasMore())
                                .build());
    }

    @Override
    public void listSchemaReferrers(
            ListSchemaReferrersRequest request,
            StreamObserver<ListSchemaReferrersResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.referrers(
                                caller, request.getSubject(), orLatest(request.getVersion())),
                ids -> ListSchemaReferrersResponse.newBuilder().addAllIds(ids).build());
    }

    @Override
    public void deleteSchemaVersions(
            DeleteSchemaVersionsRequest request,
            StreamObserver<DeleteSchemaVersionsResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.delete(
                                caller,
                                request.getSubject(),
                                selection(request),
                                request.getPermanent()),
                versions ->
                        DeleteSchemaVersionsResponse.newBuilder().addAllVersions(versions).build());
    }

    @Override
    public void getSchemaSettings(
            GetSchemaSettingsRequest request, StreamObserver<GetSchemaSettingsResponse> observer) {
        calls.execute(
                observer,
                caller -> service.settings(caller, request.getSubject(), request.getAllowStale()),
                settings ->
                        GetSchemaSettingsResponse.newBuilder()
                                .setOwn(SchemaMessages.toProto(settings.own()))
                                .setEffective(SchemaMessages.toProto(settings.effective()))
                                .build());
    }

    @Override
    public void alterSchemaSettings(
            AlterSchemaSettingsRequest request,
            StreamObserver<AlterSchemaSettingsResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.alterSettings(
                                caller, request.getSubject(), SchemaMessages.fromProto(request)),
                previous ->
                        AlterSchemaSettingsResponse.newBuilder()
                                .setPreviousOwn(SchemaMessages.toProto(previous.own()))
                                .setPreviousEffective(SchemaMessages.toProto(previous.effective()))
                                .build());
    }

    @Override
    public void describeSchemaRegistry(
            DescribeSchemaRegistryRequest request,
            StreamObserver<DescribeSchemaRegistryResponse> observer) {
        calls.execute(
                observer,
                caller -> service.statistics(caller, request.getAllowStale()),
                SchemaMessages::toProto);
    }

    @Override
    public void raiseNextSchemaId(
            RaiseNextSchemaIdRequest request, StreamObserver<RaiseNextSchemaIdResponse> observer) {
        calls.execute(
                observer,
                caller -> service.raiseNextId(caller, request.getNextId()),
                _ -> RaiseNextSchemaIdResponse.getDefaultInstance());
    }

    private CompletableFuture<GetSchemaResponse> read(
            RequestContext caller, GetSchemaRequest request) {
        var key = SchemaMessages.fromProto(request);
        return request.getIncludeDetails()
                ? service.details(caller, key).thenApply(SchemaMessages::toProto)
                : service.schema(caller, key).thenApply(SchemaMessages::toProto);
    }

    private static int orLatest(int version) {
        return version == 0 ? SchemaVersion.LATEST : version;
    }

    /// Rejects an unset or zero version, which the service would read as all versions.
    private static int selection(DeleteSchemaVersionsRequest request) {
        if (request.getAll()) {
            return SchemaVersion.ALL;
        }
        if (request.getVersion() == 0) {
            throw new ApiException(
                    ApiError.badField("version", "must be positive or -1, unless all is true"));
        }
        return request.getVersion();
    }
}
