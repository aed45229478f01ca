// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.AcknowledgeLossRequest;
import dev.weir.api.v1.AcknowledgeLossResponse;
import dev.weir.api.v1.AddVoterRequest;
import dev.weir.api.v1.AddVoterResponse;
import dev.weir.api.v1.AdminServiceGrpc;
import dev.weir.api.v1.AlterConfigsRequest;
import dev.weir.api.v1.AlterConfigsResponse;
import dev.weir.api.v1.AlterTopicRequest;
import dev.weir.api.v1.AlterTopicResponse;
import dev.weir.api.v1.AlterVotersRequest;
import dev.weir.api.v1.AlterVotersResponse;
import dev.weir.api.v1.AttachRemoteLogRequest;
import dev.weir.api.v1.AttachRemoteLogResponse;
import dev.weir.api.v1.ConfigScope;
import dev.weir.api.v1.CreateTopicRequest;
import dev.weir.api.v1.CreateTopicResponse;
import dev.weir.api.v1.CreateTopicResult;
import dev.weir.api.v1.CreateTopicsRequest;
import dev.weir.api.v1.CreateTopicsResponse;
import dev.weir.api.v1.DeleteRecordsRequest;
import dev.weir.api.v1.DeleteRecordsResponse;
import dev.weir.api.v1.DeleteTopicRequest;
import dev.weir.api.v1.DeleteTopicResponse;
import dev.weir.api.v1.DeletedRecords;
import dev.weir.api.v1.DescribeConfigsRequest;
import dev.weir.api.v1.DescribeConfigsResponse;
import dev.weir.api.v1.DiscardQuarantineRequest;
import dev.weir.api.v1.DiscardQuarantineResponse;
import dev.weir.api.v1.ElectLeadersRequest;
import dev.weir.api.v1.ElectLeadersResponse;
import dev.weir.api.v1.FinalizeUpgradeRequest;
import dev.weir.api.v1.FinalizeUpgradeResponse;
import dev.weir.api.v1.ListLossesRequest;
import dev.weir.api.v1.ListLossesResponse;
import dev.weir.api.v1.ListQuarantineRequest;
import dev.weir.api.v1.ListQuarantineResponse;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.api.v1.ReadQuarantineRequest;
import dev.weir.api.v1.ReadQuarantineResponse;
import dev.weir.api.v1.RecordsToDelete;
import dev.weir.api.v1.RemoveBrokerRequest;
import dev.weir.api.v1.RemoveBrokerResponse;
import dev.weir.api.v1.RemoveVoterRequest;
import dev.weir.api.v1.RemoveVoterResponse;
import dev.weir.api.v1.ReplaceVoterRequest;
import dev.weir.api.v1.ReplaceVoterResponse;
import dev.weir.api.v1.ReplicaList;
import dev.weir.api.v1.SalvagePartitionRequest;
import dev.weir.api.v1.SalvagePartitionResponse;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.TopicDescription;
import dev.weir.broker.cluster.routing.model.ReadStartPosition;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.admin.ClusterAdminService;
import dev.weir.broker.service.admin.ConfigAdminService.Scope;
import dev.weir.broker.service.admin.DeleteRecordsOutcome;
import dev.weir.broker.service.admin.DeleteRecordsService;
import dev.weir.broker.service.admin.TopicAdminService;
import dev.weir.broker.service.admin.command.CommittedCommandResult;
import dev.weir.broker.service.admin.loss.ElectionPreviewService;
import dev.weir.broker.service.admin.loss.LossService;
import dev.weir.broker.service.admin.loss.SalvageService;
import dev.weir.broker.service.admin.quarantine.QuarantineService;
import dev.weir.broker.service.admin.retention.RetentionChangeGuard;
import dev.weir.broker.service.admin.wire.NodeStorageCodec;
import dev.weir.broker.service.admin.wire.QuarantineCodec;
import dev.weir.broker.service.admin.wire.SalvageCodec;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.group.SkippedRecordService;
import dev.weir.broker.service.group.wire.GroupOffsetMessages;
import dev.weir.broker.service.remote.attach.RemoteLogAttachService;
import dev.weir.metadata.controller.core.CommandResult.VotersUpdated;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import io.grpc.stub.StreamObserver;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Implements the `weir.v1.AdminService` gRPC API. It only converts requests and responses; the
/// admin services contain the logic.
public final class AdminGrpcHandler extends AdminServiceGrpc.AdminServiceImplBase {

    private final MetadataReadService metadata;
    private final AdminServices adminServices;
    private final ClusterAdminService cluster;
    private final RetentionChangeGuard deletions;
    private final ElectionPreviewService previews;
    private final SalvageService salvage;
    private final QuarantineService quarantine;
    private final RemoteLogAttachService remoteLogs;
    private final SkippedRecordService skippedRecords;
    private final UnaryCallExecutor calls;

    public AdminGrpcHandler(
            UnaryCallExecutor calls,
            MetadataReadService metadata,
            AdminServices adminServices,
            RetentionChangeGuard deletions,
            ElectionPreviewService previews,
            SalvageService salvage,
            QuarantineService quarantine,
            SkippedRecordService skippedRecords,
            RemoteLogAttachService remoteLogs) {
        this.skippedRecords = skippedRecords;
        this.remoteLogs = remoteLogs;
        this.salvage = salvage;
        this.quarantine = quarantine;
        this.deletions = deletions;
        this.previews = previews;
        this.metadata = metadata;
        this.adminServices = adminServices;
        this.cluster = adminServices.cluster();
        this.calls = calls;
    }

    @Override
    public void createTopic(
            CreateTopicRequest request, StreamObserver<CreateTopicResponse> responseObserver) {
        calls.execute(responseObserver, caller -> create(request, caller));
    }

    private CompletionStage<CreateTopicResponse> create(
            CreateTopicRequest request, RequestContext caller) {
        var requested = newTopic(request);
        return adminServices
                .topics()
                .create(requested, caller)
                .thenApplyAsync(
                        created -> {
                            var topic = describe(created, caller);
                            if (requested.validateOnly()) {
                                topic.clearId().clearConfigs();
                            }
                            return CreateTopicResponse.newBuilder()
                                    .setTopic(topic)
                                    .setMetadataOffset(created.metadataOffset())
                                    .build();
                        },
                        calls.pool());
    }

    @Override
    public void createTopics(
            CreateTopicsRequest request, StreamObserver<CreateTopicsResponse> responseObserver) {
        calls.execute(responseObserver, caller -> createAll(request, caller));
    }

    private CompletionStage<CreateTopicsResponse> createAll(
            CreateTopicsRequest request, RequestContext caller) {
        var requested = request.getTopicsList().stream().map(AdminGrpcHandler::newTopic).toList();
        var results = adminServices.topics().createAll(requested, caller);
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
                .handleAsync(
                        (_, _) -> {
                            var response = CreateTopicsResponse.newBuilder();
                            for (int i = 0; i < results.size(); i++) {
                                response.addTopics(
                                        toMessage(requested.get(i).name(), results.get(i), caller));
                            }
                            return response.build();
                        },
                        calls.pool());
    }

    private CreateTopicResult toMessage(
            String name,
            CompletableFuture<TopicAdminService.TopicChange> completed,
            RequestContext caller) {
        var result = CreateTopicResult.newBuilder().setName(name);
        if (!completed.isCompletedExceptionally()) {
            return result.setMetadataOffset(completed.resultNow().metadataOffset()).build();
        }
        var error = Failures.toError("the creation of a topic", completed.exceptionNow());
        calls.resources().meters(caller).rejected("admin", error.reason().name());
        return result.setError(ApiErrorMapper.toStatus(error)).build();
    }

    private static TopicAdminService.NewTopic newTopic(CreateTopicRequest request) {
        return new TopicAdminService.NewTopic(
                request.getName(),
                optionalValue(request.getPartitions()),
                optionalValue(request.getReplicationFactor()),
                ConfigMessages.inBaseUnits(request.getConfigsMap()),
                request.getValidateOnly(),
                assignment(request.getReplicaAssignmentList()));
    }

    private static List<List<Integer>> assignment(List<ReplicaList> lists) {
        return lists.stream().map(ReplicaList::getNodeIdsList).toList();
    }

    private TopicDescription.Builder describe(
            TopicAdminService.TopicChange change, RequestContext caller) {
        return new MetadataImageMessages(metadata.view(caller))
                .description(change.topic(), metadata);
    }

    @Override
    public void deleteTopic(
            DeleteTopicRequest request, StreamObserver<DeleteTopicResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> adminServices.topics().delete(TopicRefs.key(request.getTopic()), caller),
                deleted ->
                        DeleteTopicResponse.newBuilder()
                                .setTopicId(TopicRefs.bytes(deleted.topicId()))
                                .setPartitions(deleted.partitions())
                                .addAllUnavailableNodes(deleted.unavailableNodes())
                                .setMetadataOffset(deleted.metadataOffset())
                                .build());
    }

    @Override
    public void alterTopic(
            AlterTopicRequest request, StreamObserver<AlterTopicResponse> responseObserver) {
        calls.execute(responseObserver, caller -> alter(request, caller));
    }

    private CompletionStage<AlterTopicResponse> alter(
            AlterTopicRequest request, RequestContext caller) {
        var requested =
                new TopicAdminService.AlterRequest(
                        optionalValue(request.getPartitions()),
                        changes(request.getSetConfigsMap(), request.getRemoveConfigsList()),
                        request.getValidateOnly(),
                        assignment(request.getReplicaAssignmentList()),
                        ConfigMessages.expected(request.getExpectedConfigsList()));
        return deletions
                .alterTopic(
                        TopicRefs.key(request.getTopic()),
                        requested,
                        request.getAllowDeletion(),
                        request.getAllowKeyRemapping(),
                        caller)
                .thenApplyAsync(
                        planned -> {
                            var altered = planned.result();
                            var response =
                                    AlterTopicResponse.newBuilder()
                                            .setTopic(describe(altered, caller))
                                            .addAllWarnings(altered.warnings())
                                            .setMetadataOffset(altered.metadataOffset());
                            NodeStorageCodec.plan(planned.plan())
                                    .ifPresent(response::setDeletionPlan);
                            return response.build();
                        },
                        calls.pool());
    }

    @Override
    public void deleteRecords(
            DeleteRecordsRequest request, StreamObserver<DeleteRecordsResponse> responseObserver) {
        calls.execute(responseObserver, caller -> delete(request, caller));
    }

    private CompletionStage<DeleteRecordsResponse> delete(
            DeleteRecordsRequest request, RequestContext caller) {
        var partitions =
                request.getPartitionsList().stream().map(AdminGrpcHandler::toDeletionRequest);
        return adminServices
                .records()
                .delete(partitions.toList(), caller)
                .thenApply(
                        outcomes -> {
                            var response = DeleteRecordsResponse.newBuilder();
                            outcomes.forEach(
                                    each -> response.addPartitions(toMessage(each, caller)));
                            return response.build();
                        });
    }

    private static DeleteRecordsService.PartitionRequest toDeletionRequest(
            RecordsToDelete records) {
        return new DeleteRecordsService.PartitionRequest(
                new RequestedPartition(TopicRefs.key(records.getTopic()), records.getPartition()),
                deleteBefore(records.getBefore()));
    }

    /// Converts the deletion bound. There is no default, so that an omitted field cannot delete
    /// records.
    private static ReadStartPosition deleteBefore(StartPosition before) {
        return switch (before.getPositionCase()) {
            case EARLIEST -> new ReadStartPosition.Lookup(new OffsetQuery.Earliest());
            case LATEST ->
                    new ReadStartPosition.Lookup(
                            new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED));
            case OFFSET -> new ReadStartPosition.At(before.getOffset());
            case TIMESTAMP_MS ->
                    new ReadStartPosition.Lookup(
                            new OffsetQuery.ForTimestamp(
                                    before.getTimestampMs(), IsolationLevel.READ_COMMITTED));
            case POSITION_NOT_SET ->
                    throw new ApiException(
                            ApiError.badField(
                                    "before",
                                    "must specify which records to delete: an offset, a"
                                            + " timestamp_ms, or latest for all records"));
        };
    }

    private DeletedRecords toMessage(DeleteRecordsOutcome outcome, RequestContext caller) {
        var deleted =
                DeletedRecords.newBuilder()
                        .setTopic(outcome.topic())
                        .setPartition(outcome.partition());
        switch (outcome) {
            case DeleteRecordsOutcome.Deleted(_, _, long logStartOffset, long records) ->
                    deleted.setLogStartOffset(logStartOffset).setDeletedRecords(records);
            case DeleteRecordsOutcome.Rejected(_, _, var error) -> {
                calls.resources().meters(caller).rejected("admin", error.reason().name());
                deleted.setError(ApiErrorMapper.toStatus(error));
            }
        }
        return deleted.build();
    }

    @Override
    public void salvagePartition(
            SalvagePartitionRequest request,
            StreamObserver<SalvagePartitionResponse> responseObserver) {
        var partition = request.getPartition();
        calls.execute(
                responseObserver,
                caller ->
                        salvage.salvage(
                                new RequestedPartition(
                                        TopicRefs.key(partition.getTopic()),
                                        partition.getPartition()),
                                request.getExecute(),
                                request.getIgnoreUnavailable(),
                                caller),
                SalvageCodec::response);
    }

    @Override
    public void attachRemoteLog(
            AttachRemoteLogRequest request,
            StreamObserver<AttachRemoteLogResponse> responseObserver) {
        var partition = request.getPartition();
        calls.execute(
                responseObserver,
                caller ->
                        remoteLogs.attach(
                                new RequestedPartition(
                                        TopicRefs.key(partition.getTopic()),
                                        partition.getPartition()),
                                request.getManifest(),
                                caller),
                log ->
                        AttachRemoteLogResponse.newBuilder()
                                .setStartOffset(log.startOffset())
                                .setEndOffset(log.endOffset())
                                .build());
    }

    @Override
    public void describeConfigs(
            DescribeConfigsRequest request,
            StreamObserver<DescribeConfigsResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> {
                    var view = metadata.view(caller);
                    var values = view.configs(scope(request.getScope()));
                    return CompletableFuture.completedStage(
                            DescribeConfigsResponse.newBuilder()
                                    .addAllConfigs(ConfigMessages.entries(values))
                                    .setMetadataOffset(view.offset())
                                    .build());
                });
    }

    @Override
    public void alterConfigs(
            AlterConfigsRequest request, StreamObserver<AlterConfigsResponse> responseObserver) {
        calls.execute(responseObserver, caller -> alter(request, caller));
    }

    private CompletionStage<AlterConfigsResponse> alter(
            AlterConfigsRequest request, RequestContext caller) {
        return deletions
                .alterConfigs(
                        scope(request.getScope()),
                        changes(request.getSetMap(), request.getRemoveList()),
                        ConfigMessages.expected(request.getExpectedList()),
                        request.getValidateOnly(),
                        request.getAllowDeletion(),
                        caller)
                .thenApply(
                        planned -> {
                            var response =
                                    AlterConfigsResponse.newBuilder()
                                            .setMetadataOffset(planned.result().metadataOffset());
                            NodeStorageCodec.plan(planned.plan())
                                    .ifPresent(response::setDeletionPlan);
                            return response.build();
                        });
    }

    @Override
    public void listQuarantine(
            ListQuarantineRequest request, StreamObserver<ListQuarantineResponse> observer) {
        calls.execute(
                observer,
                caller -> quarantine.list(request.getNodeId(), caller),
                QuarantineCodec::listResponse);
    }

    @Override
    public void readQuarantine(
            ReadQuarantineRequest request, StreamObserver<ReadQuarantineResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        quarantine.read(
                                request.getId(),
                                QuarantineCodec.cursor(request.getPageToken()),
                                caller),
                QuarantineCodec::readResponse);
    }

    @Override
    public void discardQuarantine(
            DiscardQuarantineRequest request, StreamObserver<DiscardQuarantineResponse> observer) {
        calls.execute(
                observer,
                caller -> quarantine.discard(request.getId(), caller),
                _ -> DiscardQuarantineResponse.getDefaultInstance());
    }

    @Override
    public void alterVoters(
            AlterVotersRequest request, StreamObserver<AlterVotersResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        adminServices
                                .voters()
                                .alterVoters(
                                        request.getNodeIdsList(),
                                        VoterChangeMessages.maxSteps(request),
                                        caller),
                result ->
                        AlterVotersResponse.newBuilder()
                                .setChange(VoterChangeMessages.change(result))
                                .build());
    }

    @Override
    public void replaceVoter(
            ReplaceVoterRequest request, StreamObserver<ReplaceVoterResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        adminServices
                                .voters()
                                .replaceVoter(
                                        request.getNodeId(), request.getValidateOnly(), caller),
                result ->
                        ReplaceVoterResponse.newBuilder()
                                .setChange(VoterChangeMessages.change(result))
                                .build());
    }

    @Override
    public void addVoter(
            AddVoterRequest request, StreamObserver<AddVoterResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        cluster.addVoter(
                                request.getNodeId(),
                                directoryId(request.getDirectoryId()),
                                request.getHost(),
                                request.getPort(),
                                caller),
                changed -> AddVoterResponse.newBuilder().addAllVoters(voters(changed)).build());
    }

    @Override
    public void finalizeUpgrade(
            FinalizeUpgradeRequest request,
            StreamObserver<FinalizeUpgradeResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        cluster.finalizeUpgrade(
                                request.getFeatureLevel(), request.getValidateOnly(), caller),
                done ->
                        FinalizeUpgradeResponse.newBuilder()
                                .setMetadataOffset(done.metadataOffset())
                                .build());
    }

    @Override
    public void removeVoter(
            RemoveVoterRequest request, StreamObserver<RemoveVoterResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        cluster.removeVoter(
                                request.getNodeId(), directoryId(request.getDirectoryId()), caller),
                changed -> RemoveVoterResponse.newBuilder().addAllVoters(voters(changed)).build());
    }

    private static List<QuorumVoter> voters(CommittedCommandResult<VotersUpdated> changed) {
        return changed.result().voters().stream()
                .map(
                        voter ->
                                QuorumVoter.newBuilder()
                                        .setNodeId(voter.nodeId())
                                        .setPeerId(voter.nodeId() + "-" + voter.directoryId())
                                        .setAddress(voter.endpoint().toString())
                                        .build())
                .toList();
    }

    @Override
    public void removeBroker(
            RemoveBrokerRequest request, StreamObserver<RemoveBrokerResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> cluster.removeBroker(request.getNodeId(), caller),
                done ->
                        RemoveBrokerResponse.newBuilder()
                                .setMetadataOffset(done.metadataOffset())
                                .build());
    }

    @Override
    public void electLeaders(
            ElectLeadersRequest request, StreamObserver<ElectLeadersResponse> responseObserver) {
        calls.execute(responseObserver, caller -> elect(request, caller));
    }

    private CompletionStage<ElectLeadersResponse> elect(
            ElectLeadersRequest request, RequestContext caller) {
        return switch (request.getType()) {
            case ELECTION_TYPE_PREFERRED -> elect(request, ElectionKind.PREFERRED, caller);
            case ELECTION_TYPE_UNCLEAN -> elect(request, ElectionKind.UNCLEAN, caller);
            case ELECTION_TYPE_UNCLEAN_PREVIEW ->
                    previews.preview(partitions(request).orElse(List.of()), caller)
                            .thenApplyAsync(LossMessages::previews, calls.pool());
            case ELECTION_TYPE_UNSPECIFIED, UNRECOGNIZED ->
                    throw new ApiException(
                            ApiError.badField(
                                    "type", "must be preferred, unclean or unclean preview"));
        };
    }

    private CompletionStage<ElectLeadersResponse> elect(
            ElectLeadersRequest request, ElectionKind kind, RequestContext caller) {
        return cluster.electLeaders(partitions(request), kind, request.getAllowLoss(), caller)
                .thenApplyAsync(AdminGrpcHandler::toResponse, calls.pool());
    }

    @Override
    public void listLosses(
            ListLossesRequest request, StreamObserver<ListLossesResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        CompletableFuture.completedStage(
                                adminServices
                                        .losses()
                                        .list(
                                                LossMessages.topic(request),
                                                new HashSet<>(request.getPartitionsList()),
                                                caller)),
                LossMessages::listed);
    }

    @Override
    public void acknowledgeLoss(
            AcknowledgeLossRequest request,
            StreamObserver<AcknowledgeLossResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> acknowledge(request, caller),
                LossMessages::acknowledged);
    }

    private CompletionStage<LossService.Acknowledged> acknowledge(
            AcknowledgeLossRequest request, RequestContext caller) {
        var skipped = GroupOffsetMessages.acknowledgements(request.getSkippedList());
        var losses = LossMessages.requested(request);
        return skippedRecords
                .acknowledge(skipped, caller)
                .thenCompose(
                        _ ->
                                adminServices
                                        .losses()
                                        .acknowledge(losses, request.getRecoveryEpoch(), caller));
    }

    /// An empty list selects all partitions.
    private static Optional<List<RequestedPartition>> partitions(ElectLeadersRequest request) {
        var partitions =
                request.getPartitionsList().stream()
                        .map(
                                each ->
                                        new RequestedPartition(
                                                TopicRefs.key(each.getTopic()),
                                                each.getPartition()))
                        .toList();
        return partitions.isEmpty() ? Optional.empty() : Optional.of(partitions);
    }

    private static ElectLeadersResponse toResponse(ClusterAdminService.Elected elected) {
        var response =
                ElectLeadersResponse.newBuilder().setMetadataOffset(elected.metadataOffset());
        for (var topic : elected.partitions().entrySet()) {
            for (int number : topic.getValue()) {
                response.addElectedBuilder().setTopic(topic.getKey()).setPartition(number);
            }
        }
        return response.build();
    }

    private static UUID directoryId(String text) {
        return TopicRefs.uuid("directory_id", text);
    }

    /// Maps protobuf's default value 0 to empty, so that the controller applies its own default.
    private static OptionalInt optionalValue(int value) {
        return value == 0 ? OptionalInt.empty() : OptionalInt.of(value);
    }

    private static SortedMap<String, Optional<String>> changes(
            Map<String, String> set, List<String> remove) {
        var changes = new TreeMap<String, Optional<String>>();
        ConfigMessages.inBaseUnits(set)
                .forEach((key, value) -> changes.put(key, Optional.of(value)));
        for (var key : remove) {
            if (changes.put(key, Optional.empty()) != null) {
                throw new ApiException(
                        ApiError.badField(
                                "remove",
                                "contains a key that is already being set or removed: "
                                        + MessageSanitizer.quote(key)));
            }
        }
        return changes;
    }

    private static Scope scope(ConfigScope scope) {
        return switch (scope.getScopeCase()) {
            case CLUSTER -> new Scope.Cluster();
            case BROKER -> new Scope.Broker(scope.getBroker());
            case TOPIC -> new Scope.Topic(new RequestedTopic.ByName(scope.getTopic()));
            case GROUP -> new Scope.Group(scope.getGroup());
            case SCOPE_NOT_SET ->
                    throw new ApiException(
                            ApiError.badField("scope", "must be cluster, broker, topic or group"));
        };
    }
}
