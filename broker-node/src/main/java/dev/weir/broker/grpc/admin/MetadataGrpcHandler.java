// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.DescribeClusterRequest;
import dev.weir.api.v1.DescribeClusterResponse;
import dev.weir.api.v1.DescribeNodeConfigsRequest;
import dev.weir.api.v1.DescribeNodeConfigsResponse;
import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.DescribeReplicasRequest;
import dev.weir.api.v1.DescribeReplicasResponse;
import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.GetMetadataRequest;
import dev.weir.api.v1.GetMetadataResponse;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.ListTopicsRequest;
import dev.weir.api.v1.ListTopicsResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.QuorumObserver;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.api.v1.ReplicaUsage;
import dev.weir.api.v1.ServerLimits;
import dev.weir.api.v1.TimelineRelation;
import dev.weir.api.v1.WatchMetadataRequest;
import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.broker.service.catalog.NodeConfigService;
import dev.weir.broker.service.catalog.NodeInfoService;
import dev.weir.broker.service.catalog.QuorumProgressService;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService;
import dev.weir.broker.service.catalog.ServerIdentity;
import dev.weir.common.timeline.TimelinePosition;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/// Implements the `weir.v1.MetadataService` gRPC API: read-only descriptions of topics, brokers and
/// the quorum, and streaming watches of metadata changes.
public final class MetadataGrpcHandler extends MetadataServiceGrpc.MetadataServiceImplBase {

    /// The optional features that are advertised to clients.
    private static final List<String> FEATURES =
            List.of(
                    "conditional-append",
                    "consume-until-end",
                    "group-heartbeats",
                    "idempotent-produce",
                    "preconditions",
                    "replica-assignment",
                    "schema-registry",
                    "structured-records",
                    "time-travel",
                    "transactions",
                    "watch");

    private final MetadataReadService metadata;
    private final NodeInfoService nodes;
    private final NodeConfigService nodeConfigs;
    private final ReplicaDiskUsageService usages;
    private final QuorumProgressService quorum;
    private final UnaryCallExecutor calls;
    private final Executor watchers;
    private final OpenStreamRegistry streams;

    /// @param watchers encodes the responses of metadata watches; sized so that it never rejects a
    ///   task
    public MetadataGrpcHandler(
            MetadataReadService metadata,
            NodeInfoService nodes,
            NodeConfigService nodeConfigs,
            ReplicaDiskUsageService usages,
            QuorumProgressService quorum,
            UnaryCallExecutor calls,
            Executor watchers,
            OpenStreamRegistry streams) {
        this.metadata = metadata;
        this.nodes = nodes;
        this.nodeConfigs = nodeConfigs;
        this.usages = usages;
        this.quorum = quorum;
        this.calls = calls;
        this.watchers = watchers;
        this.streams = streams;
    }

    @Override
    public void describeNodeConfigs(
            DescribeNodeConfigsRequest request,
            StreamObserver<DescribeNodeConfigsResponse> observer) {
        calls.execute(
                observer,
                caller -> nodeConfigs.describe(request.getNodeId(), caller),
                values ->
                        DescribeNodeConfigsResponse.newBuilder()
                                .setKnown(values.isPresent())
                                .addAllConfigs(ConfigMessages.entries(values.orElse(List.of())))
                                .build());
    }

    /// Requires no permission, like Kafka's ApiVersions, because every client calls it first.
    @Override
    public void getServerInfo(
            GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        CompletableFuture.completedStage(
                                info(nodes.self(), calls.resources().limits(caller))));
    }

    private static GetServerInfoResponse info(ServerIdentity self, ApiLimits limits) {
        return GetServerInfoResponse.newBuilder()
                .setClusterId(self.clusterId().toString())
                .setNodeId(self.nodeId())
                .setVersion(self.version())
                .setCommit(self.commit())
                .setTimeMs(System.currentTimeMillis())
                .setClockWarning(self.clockWarning())
                .addAllFeatures(FEATURES)
                .setLimits(
                        ServerLimits.newBuilder()
                                .setMaxBatchBytes(limits.maxBatchBytes())
                                .setMaxMessageBytes(limits.maxMessageBytes())
                                .setInitialProduceCreditBytes(limits.produceCreditBytes())
                                .setMaxInFlightBatches(ApiLimits.MAX_IN_FLIGHT_BATCHES)
                                .setStreamIdleMs(limits.streamIdleMs())
                                .setMaxSubscriptionsPerStream(limits.maxSubscriptions())
                                .setMaxFetchCreditBytes(limits.maxFetchCreditBytes())
                                .setMaxPartitionsPerRequest(limits.maxRequestPartitions()))
                .build();
    }

    @Override
    public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> observer) {
        calls.execute(
                observer,
                caller -> metadata.viewAtLeast(caller, request.getMinMetadataOffset()),
                view -> listing(view, request.getIncludeInternal()));
    }

    private static ListTopicsResponse listing(MetadataView view, boolean includeInternal) {
        var response = ListTopicsResponse.newBuilder().setMetadataOffset(view.offset());
        view.topics().stream()
                .filter(topic -> includeInternal || !topic.isInternal())
                .forEach(topic -> response.addTopics(MetadataImageMessages.listing(topic)));
        return response.build();
    }

    @Override
    public void describeTopic(
            DescribeTopicRequest request, StreamObserver<DescribeTopicResponse> observer) {
        calls.execute(
                observer,
                caller -> metadata.viewAtLeast(caller, request.getMinMetadataOffset()),
                view -> topic(view, view.topic(TopicRefs.key(request.getTopic()))));
    }

    private DescribeTopicResponse topic(MetadataView view, TopicMetadata topic) {
        var messages = new MetadataImageMessages(view);
        return DescribeTopicResponse.newBuilder()
                .setTopic(messages.description(topic, metadata))
                .setMetadataOffset(view.offset())
                .addAllBrokerAddresses(messages.brokerAddresses())
                .build();
    }

    @Override
    public void describeReplicas(
            DescribeReplicasRequest request, StreamObserver<DescribeReplicasResponse> observer) {
        calls.execute(
                observer,
                caller -> usages.describeTopic(TopicRefs.key(request.getTopic()), caller),
                MetadataGrpcHandler::replicas);
    }

    private static DescribeReplicasResponse replicas(ReplicaDiskUsageService.Result result) {
        var response =
                DescribeReplicasResponse.newBuilder()
                        .addAllUnresponsiveNodes(result.unresponsiveNodes());
        for (var replica : result.replicas()) {
            var usage =
                    ReplicaUsage.newBuilder()
                            .setPartition(replica.partition())
                            .setNodeId(replica.nodeId())
                            .setSizeBytes(replica.usage().sizeBytes())
                            .setBytesPerSecond(replica.usage().bytesPerSecond());
            replica.usage().lastWriteMs().ifPresent(usage::setLastWriteMs);
            replica.uploadBacklogBytes().ifPresent(usage::setUploadBacklogBytes);
            response.addReplicas(usage);
        }
        return response.build();
    }

    @Override
    public void describeCluster(
            DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        metadata.viewAtLeast(caller, request.getMinMetadataOffset())
                                .thenCompose(view -> cluster(view, request, caller)));
    }

    /// Describes the cluster, including the version and clock offset of each node that responded.
    private CompletionStage<DescribeClusterResponse> cluster(
            MetadataView view, DescribeClusterRequest request, RequestContext caller) {
        var response =
                DescribeClusterResponse.newBuilder()
                        .setClusterId(nodes.self().clusterId().toString())
                        .setMetadataOffset(view.offset())
                        .setFeatureLevel(view.featureLevel());
        metadata.controllerId().ifPresent(response::setControllerId);
        view.position().ifPresent(position -> response.setTimelinePosition(position.toString()));
        if (!request.getEarlierPosition().isEmpty()) {
            response.setTimelineRelation(relation(view, request.getEarlierPosition()));
        }
        view.brokers()
                .values()
                .forEach(each -> response.addBrokers(MetadataImageMessages.broker(each)));
        return request.getIncludeNodeInfo()
                ? nodes.describe(caller).thenApply(infos -> withInfo(response, infos))
                : CompletableFuture.completedStage(response.build());
    }

    private static TimelineRelation relation(MetadataView view, String earlier) {
        var position =
                TimelinePosition.parse(earlier)
                        .orElseThrow(
                                () ->
                                        new ApiException(
                                                ApiError.badField(
                                                        "earlier_position",
                                                        "must be the timeline_position of a"
                                                                + " response")));
        return switch (view.relationTo(position)) {
            case DESCENDS -> TimelineRelation.TIMELINE_RELATION_DESCENDS;
            case BEHIND -> TimelineRelation.TIMELINE_RELATION_BEHIND;
            case DIVERGED -> TimelineRelation.TIMELINE_RELATION_DIVERGED;
            case OTHER_FORMATION -> TimelineRelation.TIMELINE_RELATION_OTHER_FORMATION;
            case UNKNOWN -> TimelineRelation.TIMELINE_RELATION_UNKNOWN;
        };
    }

    private DescribeClusterResponse withInfo(
            DescribeClusterResponse.Builder response,
            Map<Integer, NodeInfoService.NodeInfo> infos) {
        var local = Objects.requireNonNull(infos.get(nodes.self().nodeId()));
        for (var broker : response.getBrokersBuilderList()) {
            var info = infos.get(broker.getNodeId());
            if (info != null) {
                broker.getInfoBuilder()
                        .setVersion(info.version())
                        .setCommit(info.commit())
                        .setClockAheadMs(info.clockAheadMs(local))
                        .setClockWarning(info.clockWarning());
            }
        }
        return response.build();
    }

    @Override
    public void describeQuorum(
            DescribeQuorumRequest request, StreamObserver<DescribeQuorumResponse> observer) {
        calls.execute(observer, quorum::describe, MetadataGrpcHandler::response);
    }

    private static DescribeQuorumResponse response(QuorumProgressService.Description quorum) {
        var status = quorum.status();
        var response =
                DescribeQuorumResponse.newBuilder()
                        .setTerm(status.term())
                        .setCommittedIndex(status.commitIndex())
                        .setAppliedIndex(status.appliedIndex())
                        .setMetadataOffset(status.metadataOffset());
        status.leaderId().ifPresent(response::setLeaderId);
        for (var voter : status.voters()) {
            var message =
                    QuorumVoter.newBuilder()
                            .setNodeId(voter.nodeId())
                            .setPeerId(voter.nodeId() + "-" + voter.directoryId())
                            .setAddress(voter.address());
            quorum.progressOf(voter.nodeId())
                    .ifPresent(
                            progress ->
                                    message.setMatchIndex(progress.matchIndex())
                                            .setContactAgeMs(progress.contactAgeMs()));
            response.addVoters(message);
        }
        for (int nodeId : quorum.observerIds()) {
            var message = QuorumObserver.newBuilder().setNodeId(nodeId);
            quorum.progressOf(nodeId)
                    .ifPresent(progress -> message.setMatchIndex(progress.matchIndex()));
            response.addObservers(message);
        }
        return response.build();
    }

    @Override
    public void getMetadata(
            GetMetadataRequest request, StreamObserver<GetMetadataResponse> observer) {
        calls.execute(
                observer,
                caller -> view(request, caller).thenApplyAsync(this::snapshot, calls.pool()));
    }

    private CompletionStage<MetadataView> view(GetMetadataRequest request, RequestContext caller) {
        var latest = metadata.viewAtLeast(caller, request.getMinMetadataOffset());
        return request.hasAtOffset()
                ? latest.thenCompose(_ -> metadata.viewAt(caller, request.getAtOffset()))
                : latest;
    }

    private GetMetadataResponse snapshot(MetadataView view) {
        return GetMetadataResponse.newBuilder()
                .setMetadataOffset(view.offset())
                .setImage(new MetadataImageMessages(view).image(nodes.self().clusterId()))
                .build();
    }

    @Override
    public void watchMetadata(
            WatchMetadataRequest request, StreamObserver<WatchMetadataResponse> observer) {
        var caller = CallerInterceptor.caller();
        var after =
                request.hasAfterOffset()
                        ? OptionalLong.of(request.getAfterOffset())
                        : OptionalLong.empty();
        var stream =
                new MetadataWatchStream(
                        (ServerCallStreamObserver<WatchMetadataResponse>) observer,
                        nodes.self().clusterId(),
                        watchers,
                        streams,
                        calls.resources().meters(caller));
        try {
            stream.start(metadata.watch(caller, after, stream::onAvailable));
        } catch (ApiException e) {
            calls.fail(observer, caller, e);
        }
    }
}
