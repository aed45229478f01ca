// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.DescribeClusterRequest;
import dev.weir.api.v1.DescribeClusterResponse;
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
import dev.weir.api.v1.NodeInfo;
import dev.weir.api.v1.ReplicaUsage;
import dev.weir.api.v1.WatchMetadataRequest;
import dev.weir.api.v1.WatchMetadataResponse;
import dev.weir.broker.admin.QuorumReplication;
import dev.weir.broker.admin.ReplicaUsages;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.StreamEnds;
import dev.weir.broker.grpc.CallGuard;
import dev.weir.broker.grpc.ServerIdentity;
import dev.weir.broker.grpc.UnaryCalls;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.NodeInquiry;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.Principal;
import dev.weir.metadata.history.ImageAt;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.name.TopicName;
import dev.weir.replica.Partition;
import dev.weir.turns.StreamTimers;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/// `weir.v1.MetadataService`.
public final class MetadataService extends MetadataServiceGrpc.MetadataServiceImplBase {

    /// Watches at a time: each keeps a bounded queue.
    public static final int WATCHES_MAX = 1_000;

    private final MetadataContext context;
    private final ServerIdentity identity;
    private final TopicViews topics;
    private final ReplicaUsages usages;
    private final QuorumReplication quorum;
    private final NodeInquiry inquiry;
    private final UnaryCalls calls;
    private final AtomicInteger watches = new AtomicInteger();

    public MetadataService(
            MetadataContext context,
            ServerIdentity identity,
            TopicViews topics,
            NodeInquiry inquiry) {
        this.inquiry = inquiry;
        this.context = context;
        this.identity = identity;
        this.topics = topics;
        this.usages =
                new ReplicaUsages(
                        identity.nodeId(),
                        context.metadata(),
                        context.partitions(),
                        context.access());
        this.quorum =
                new QuorumReplication(
                        context.metadata(), context.access(), new QuorumQueries(inquiry));
        this.calls = new UnaryCalls("metadata", context.pool(), context.meters());
    }

    @Override
    public void getServerInfo(
            GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> answer) {
        calls.answer(
                answer,
                caller -> {
                    requireDescribe(caller);
                    return CompletableFuture.completedStage(identity.info(context.limits()));
                });
    }

    @Override
    public void listTopics(ListTopicsRequest request, StreamObserver<ListTopicsResponse> answer) {
        calls.answer(
                answer,
                caller -> {
                    requireDescribe(caller);
                    return image(
                                    caller,
                                    request.hasMinMetadataOffset(),
                                    request.getMinMetadataOffset())
                            .thenApply(image -> listing(image, request.getIncludeInternal()));
                });
    }

    private static ListTopicsResponse listing(ClusterImage image, boolean includeInternal) {
        var response = ListTopicsResponse.newBuilder().setMetadataOffset(image.offset());
        for (var id : image.topics().idByName().values()) {
            image.topics()
                    .topic(id)
                    .filter(topic -> includeInternal || !TopicName.isInternal(topic.name()))
                    .ifPresent(topic -> response.addTopics(ImageViews.listing(topic)));
        }
        return response.build();
    }

    @Override
    public void describeTopic(
            DescribeTopicRequest request, StreamObserver<DescribeTopicResponse> answer) {
        calls.answer(
                answer,
                caller -> {
                    return image(
                                    caller,
                                    request.hasMinMetadataOffset(),
                                    request.getMinMetadataOffset())
                            .thenApply(
                                    image ->
                                            DescribeTopicResponse.newBuilder()
                                                    .setTopic(
                                                            topics.described(
                                                                    image,
                                                                    request.getTopic(),
                                                                    caller))
                                                    .setMetadataOffset(image.offset())
                                                    .build());
                });
    }

    @Override
    public void describeReplicas(
            DescribeReplicasRequest request, StreamObserver<DescribeReplicasResponse> answer) {
        calls.answer(
                answer,
                caller ->
                        usages.of(TopicRefs.key(request.getTopic()), caller, this::ask)
                                .thenApply(MetadataService::replicas));
    }

    private static DescribeReplicasResponse replicas(ReplicaUsages.Answer said) {
        var response = DescribeReplicasResponse.newBuilder().addAllUnresponsiveNodes(said.silent());
        for (var replica : said.replicas()) {
            var usage =
                    ReplicaUsage.newBuilder()
                            .setPartition(replica.partition())
                            .setNodeId(replica.nodeId())
                            .setSizeBytes(replica.usage().sizeBytes())
                            .setBytesPerSecond(replica.usage().bytesPerSecond());
            replica.usage().lastWriteMs().ifPresent(usage::setLastWriteMs);
            response.addReplicas(usage);
        }
        return response.build();
    }

    private CompletableFuture<Optional<List<ReplicaUsages.Replica>>> ask(
            int nodeId, UUID topicId, Principal principal) {
        var request = DescribeReplicasRequest.newBuilder().setTopic(TopicRefs.ref(topicId)).build();
        return inquiry.ask(
                nodeId,
                principal,
                (node, answer) ->
                        MetadataServiceGrpc.newStub(node).describeReplicas(request, answer),
                (DescribeReplicasResponse response) ->
                        response.getReplicasList().stream().map(MetadataService::replica).toList());
    }

    private static ReplicaUsages.Replica replica(ReplicaUsage usage) {
        return new ReplicaUsages.Replica(
                usage.getPartition(),
                usage.getNodeId(),
                new Partition.Usage(
                        usage.getSizeBytes(),
                        usage.getBytesPerSecond(),
                        usage.hasLastWriteMs()
                                ? OptionalLong.of(usage.getLastWriteMs())
                                : OptionalLong.empty()));
    }

    @Override
    public void describeCluster(
            DescribeClusterRequest request, StreamObserver<DescribeClusterResponse> answer) {
        calls.answer(
                answer,
                caller -> {
                    requireDescribe(caller);
                    return image(
                                    caller,
                                    request.hasMinMetadataOffset(),
                                    request.getMinMetadataOffset())
                            .thenCompose(
                                    image ->
                                            request.getIncludeNodeInfo()
                                                    ? inquiry.ask(caller.principal())
                                                            .thenApply(said -> cluster(image, said))
                                                    : CompletableFuture.completedStage(
                                                            cluster(image)));
                });
    }

    /// With what the nodes say of themselves.
    private DescribeClusterResponse cluster(
            ClusterImage image, Map<Integer, NodeInquiry.Answer> said) {
        var response = cluster(image).toBuilder();
        var own = new NodeInquiry.Answer(identity.info(context.limits()), StreamTimers.nowMs());
        for (var broker : response.getBrokersBuilderList()) {
            var answer =
                    broker.getNodeId() == identity.nodeId() ? own : said.get(broker.getNodeId());
            if (answer != null) {
                var info = answer.info();
                broker.setInfo(
                        NodeInfo.newBuilder()
                                .setVersion(info.getVersion())
                                .setCommit(info.getCommit())
                                .setClockAheadMs(
                                        (info.getTimeMs() - answer.atMs())
                                                - (own.info().getTimeMs() - own.atMs()))
                                .setClockWarning(info.getClockWarning()));
            }
        }
        return response.build();
    }

    private DescribeClusterResponse cluster(ClusterImage image) {
        var response =
                DescribeClusterResponse.newBuilder()
                        .setClusterId(identity.clusterId().toString())
                        .setMetadataOffset(image.offset())
                        .setFeatureLevel(ImageViews.featureLevel(image));
        context.metadata().status().leaderId().ifPresent(response::setControllerId);
        image.brokers().all().forEach(broker -> response.addBrokers(ImageViews.broker(broker)));
        return response.build();
    }

    @Override
    public void describeQuorum(
            DescribeQuorumRequest request, StreamObserver<DescribeQuorumResponse> answer) {
        calls.answer(answer, caller -> quorum.describe(caller).thenApply(QuorumQueries::response));
    }

    @Override
    public void getMetadata(
            GetMetadataRequest request, StreamObserver<GetMetadataResponse> answer) {
        calls.answer(
                answer,
                caller -> {
                    requireDescribe(caller);
                    return image(
                                    caller,
                                    request.hasMinMetadataOffset(),
                                    request.getMinMetadataOffset())
                            .thenCompose(
                                    image ->
                                            request.hasAtOffset()
                                                    ? at(request.getAtOffset())
                                                    : CompletableFuture.completedStage(image))
                            .thenApplyAsync(this::metadata, context.pool());
                });
    }

    private GetMetadataResponse metadata(ClusterImage image) {
        return GetMetadataResponse.newBuilder()
                .setMetadataOffset(image.offset())
                .setImage(ImageViews.image(image, identity.clusterId()))
                .build();
    }

    private CompletionStage<ClusterImage> at(long offset) {
        if (offset < 0) {
            throw new ApiException(ApiError.badField("at_offset", "must be 0 or more"));
        }
        return context.metadata().imageAt(offset).thenApply(past -> shown(past, offset));
    }

    private static ClusterImage shown(ImageAt past, long offset) {
        return switch (past) {
            case ImageAt.Found(var image) -> image;
            case ImageAt.Unavailable(var earliest, var latest) ->
                    throw new ApiException(
                            ApiError.of(
                                            ErrorReason.METADATA_OFFSET_UNAVAILABLE,
                                            "metadata offset "
                                                    + offset
                                                    + " cannot be shown; offsets "
                                                    + earliest
                                                    + " to "
                                                    + latest
                                                    + " can")
                                    .with("earliest", earliest)
                                    .with("latest", latest));
        };
    }

    @Override
    public void watchMetadata(
            WatchMetadataRequest request, StreamObserver<WatchMetadataResponse> answer) {
        try {
            requireDescribe(CallGuard.caller());
            if (request.hasAfterOffset() && request.getAfterOffset() < 0) {
                throw new ApiException(ApiError.badField("after_offset", "must be 0 or more"));
            }
            if (watches.incrementAndGet() > WATCHES_MAX) {
                watches.decrementAndGet();
                throw new ApiException(
                        ApiError.of(
                                        ErrorReason.WATCH_LIMIT,
                                        "this node serves " + WATCHES_MAX + " watches already")
                                .violating("watches", "at most " + WATCHES_MAX + " a node"));
            }
        } catch (ApiException e) {
            calls.refuse(answer, e.error());
            return;
        }
        var after =
                request.hasAfterOffset()
                        ? OptionalLong.of(request.getAfterOffset())
                        : OptionalLong.empty();
        var call = (ServerCallStreamObserver<WatchMetadataResponse>) answer;
        new WatchStream(context, identity.clusterId(), call, watches::decrementAndGet).start(after);
    }

    private void requireDescribe(Caller caller) {
        context.access().requireCluster(caller, Operation.DESCRIBE);
    }

    /// The newest image, or the first one that is new enough.
    private CompletionStage<ClusterImage> image(Caller caller, boolean hasMinimum, long minimum) {
        if (!hasMinimum || minimum <= context.metadata().image().offset()) {
            return CompletableFuture.completedStage(context.metadata().image());
        }
        long waitMs = caller.timeLeftMs(StreamTimers.nowMs(), ApiLimits.ACK_TIMEOUT_MS);
        return context.metadata()
                .imageAtLeast(minimum)
                .toCompletableFuture()
                .orTimeout(waitMs, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> notReached(minimum, failure));
    }

    private ClusterImage notReached(long minimum, Throwable failure) {
        long offset = context.metadata().image().offset();
        if (failure instanceof TimeoutException) {
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.METADATA_OFFSET_NOT_REACHED,
                                    "this node's metadata is at offset "
                                            + offset
                                            + ", not yet at "
                                            + minimum)
                            .with("latest", offset));
        }
        throw new ApiException(StreamEnds.stopping());
    }
}
