// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.wire;

import dev.weir.api.v1.CheckSchemaCompatibilityRequest;
import dev.weir.api.v1.DeleteSchemaVersionsRequest;
import dev.weir.api.v1.DeleteSchemaVersionsResponse;
import dev.weir.api.v1.DescribeSchemaRegistryRequest;
import dev.weir.api.v1.GetSchemaSettingsRequest;
import dev.weir.api.v1.GetSchemaVersionRequest;
import dev.weir.api.v1.ListSchemaReferrersRequest;
import dev.weir.api.v1.ListSchemaReferrersResponse;
import dev.weir.api.v1.ListSubjectsRequest;
import dev.weir.api.v1.LookupSchemaRequest;
import dev.weir.api.v1.RaiseNextSchemaIdRequest;
import dev.weir.api.v1.SchemaServiceGrpc;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDetails;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.SubjectSummary;
import dev.weir.broker.service.schema.model.VersionQuery;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Forwards requests to the node that coordinates the schema registry, on behalf of their callers.
/// Each method makes one call without retries, and fails as [PeerClient#call] does. Thread-safe.
public final class RemoteSchemaService implements SchemaService {
    private final PeerClient peers;
    private final int nodeId;

    public RemoteSchemaService(PeerClient peers, int nodeId) {
        this.peers = peers;
        this.nodeId = nodeId;
    }

    @Override
    public CompletableFuture<SchemaVersion> register(
            RequestContext caller, SchemaRegistration registration) {
        var request = SchemaMessages.toProto(registration);
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getRegisterSchemaMethod(),
                request,
                response -> SchemaMessages.fromProto(response.getVersion()));
    }

    @Override
    public CompletableFuture<SchemaVersion> lookup(
            RequestContext caller,
            String subject,
            SchemaDefinition definition,
            boolean normalize,
            boolean includesDeleted) {
        var request =
                LookupSchemaRequest.newBuilder()
                        .setSubject(subject)
                        .setDefinition(SchemaMessages.toProto(definition))
                        .setNormalize(normalize)
                        .setIncludeDeleted(includesDeleted)
                        .build();
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getLookupSchemaMethod(),
                request,
                response -> SchemaMessages.fromProto(response.getVersion()));
    }

    @Override
    public CompletableFuture<List<Conflict>> checkCompatibility(
            RequestContext caller, String subject, SchemaDefinition definition, int version) {
        var request =
                CheckSchemaCompatibilityRequest.newBuilder()
                        .setSubject(subject)
                        .setDefinition(SchemaMessages.toProto(definition))
                        .setVersion(version)
                        .build();
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getCheckSchemaCompatibilityMethod(),
                request,
                response ->
                        response.getIncompatibilitiesList().stream()
                                .map(SchemaMessages::fromProto)
                                .toList());
    }

    @Override
    public CompletableFuture<RegisteredSchema> schema(RequestContext caller, SchemaKey key) {
        var request = SchemaMessages.toProto(key, /* includesDetails= */ false);
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getGetSchemaMethod(),
                request,
                response -> SchemaMessages.fromProto(response).schema());
    }

    @Override
    public CompletableFuture<SchemaDetails> details(RequestContext caller, SchemaKey key) {
        var request = SchemaMessages.toProto(key, /* includesDetails= */ true);
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getGetSchemaMethod(),
                request,
                SchemaMessages::fromProto);
    }

    @Override
    public CompletableFuture<SchemaVersion> version(
            RequestContext caller, String subject, int version, boolean includesDeleted) {
        var request =
                GetSchemaVersionRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(version)
                        .setIncludeDeleted(includesDeleted)
                        .build();
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getGetSchemaVersionMethod(),
                request,
                response -> SchemaMessages.fromProto(response.getVersion()));
    }

    @Override
    public CompletableFuture<Page<SubjectSummary>> subjects(
            RequestContext caller,
            String prefix,
            boolean includesInactive,
            String afterSubject,
            boolean allowsStale) {
        var request =
                ListSubjectsRequest.newBuilder()
                        .setPrefix(prefix)
                        .setIncludeInactive(includesInactive)
                        .setAfterSubject(afterSubject)
                        .setAllowStale(allowsStale)
                        .build();
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getListSubjectsMethod(),
                request,
                response ->
                        new Page<>(
                                response.getSubjectsList().stream()
                                        .map(SchemaMessages::fromProto)
                                        .toList(),
                                response.getMore()));
    }

    @Override
    public CompletableFuture<Page<SchemaVersion>> versions(
            RequestContext caller, VersionQuery query) {
        var request = SchemaMessages.toProto(query);
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getListSchemaVersionsMethod(),
                request,
                response ->
                        new Page<>(
                                response.getVersionsList().stream()
                                        .map(SchemaMessages::fromProto)
                                        .toList(),
                                response.getMore(),
                                response.getStale()));
    }

    @Override
    public CompletableFuture<List<Integer>> referrers(
            RequestContext caller, String subject, int version) {
        var request =
                ListSchemaReferrersRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(version)
                        .build();
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getListSchemaReferrersMethod(),
                request,
                ListSchemaReferrersResponse::getIdsList);
    }

    @Override
    public CompletableFuture<List<Integer>> delete(
            RequestContext caller, String subject, int version, boolean isPermanent) {
        var builder =
                DeleteSchemaVersionsRequest.newBuilder()
                        .setSubject(subject)
                        .setPermanent(isPermanent);
        var request =
                (version == SchemaVersion.ALL ? builder.setAll(true) : builder.setVersion(version))
                        .build();
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getDeleteSchemaVersionsMethod(),
                request,
                DeleteSchemaVersionsResponse::getVersionsList);
    }

    @Override
    public CompletableFuture<SchemaSettings.Resolved> settings(
            RequestContext caller, String subject, boolean allowsStale) {
        var request =
                GetSchemaSettingsRequest.newBuilder()
                        .setSubject(subject)
                        .setAllowStale(allowsStale)
                        .build();
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getGetSchemaSettingsMethod(),
                request,
                response ->
                        new SchemaSettings.Resolved(
                                SchemaMessages.fromProto(response.getOwn()),
                                SchemaMessages.fromProto(response.getEffective())));
    }

    @Override
    public CompletableFuture<SchemaSettings.Resolved> alterSettings(
            RequestContext caller, String subject, SchemaSettings.Change change) {
        var request = SchemaMessages.toProto(subject, change);
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getAlterSchemaSettingsMethod(),
                request,
                response ->
                        new SchemaSettings.Resolved(
                                SchemaMessages.fromProto(response.getPreviousOwn()),
                                SchemaMessages.fromProto(response.getPreviousEffective())));
    }

    @Override
    public CompletableFuture<Statistics> statistics(RequestContext caller, boolean allowsStale) {
        var request = DescribeSchemaRegistryRequest.newBuilder().setAllowStale(allowsStale).build();
        return peers.call(
                nodeId,
                caller,
                SchemaServiceGrpc.getDescribeSchemaRegistryMethod(),
                request,
                SchemaMessages::fromProto);
    }

    @Override
    public CompletableFuture<Void> raiseNextId(RequestContext caller, int nextId) {
        var request = RaiseNextSchemaIdRequest.newBuilder().setNextId(nextId).build();
        return peers.call(
                        nodeId,
                        caller,
                        SchemaServiceGrpc.getRaiseNextSchemaIdMethod(),
                        request,
                        response -> response)
                .thenAccept(_ -> {});
    }
}
