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
import dev.weir.broker.admin.QuorumProgressService;
import dev.weir.broker.admin.ReplicaDiskUsageService;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.ServerInfoProvider;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.routing.NodeInfoClient;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;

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

/// Implements the `weir.v1.MetadataService` gRPC API: read-only descriptions of topics, brokers and
/// the quorum, and streaming watches of metadata changes.
public final class MetadataGrpcHandler extends MetadataServiceGrpc.MetadataServiceImplBase {

    /// The maximum number of concurrent watches on a node. Each holds a bounded queue.
    public static final int MAX_WATCHES = 1_000;

    private final AdminGrpcDependencies context;
    private final ServerInfoProvider identity;
    private final TopicDescriber topics;
    private final ReplicaDiskUsageService usages;
    private final QuorumProgressService quorum;
    private final NodeInfoClient nodeClient;
    private final UnaryCallExecutor calls;
    private final AtomicInteger watches = new AtomicInteger();

    public MetadataGrpcHandler(
            AdminGrpcDependencies context,
            ServerInfoProvider identity,
            TopicDescriber topics,
            NodeInfoClient nodeClient) {
        this.nodeClient = nodeClient;
        this.context = context;
        this.identity = identity;
        this.topics = topics;
        this.usages =
                new ReplicaDiskUsageService(
                        identity.nodeId(),
                        context.metadata(),
                        context.partitions(),
                        context.access());
        this.quorum =
                new QuorumProgressService(
                        context.metadata(), context.access(), new QuorumStatusClient(nodeClient));
        this.calls = new UnaryCallExecutor("metadata", context.pool(), context.resources());
    }

    @Override
    public void getServerInfo(
            GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> {
                    requireDescribe(caller);
                    return CompletableFuture.completedStage(identity.info(context.limits()));
                });
    }

    @Override
    public void listTopics(
            ListTopicsRequest request, StreamObserver<ListTopicsResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> {
                    requireDescribe(caller);
                    return awaitImage(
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
                    .filter(
                            topic ->
                                    includeInternal || !TopicNameValidator.isInternal(topic.name()))
                    .ifPresent(topic -> response.addTopics(MetadataImageMessages.listing(topic)));
        }
        return response.build();
    }

    @Override
    public void describeTopic(
            DescribeTopicRequest request, StreamObserver<DescribeTopicResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> {
                    return awaitImage(
                                    caller,
                                    request.hasMinMetadataOffset(),
                                    request.getMinMetadataOffset())
                            .thenApply(
                                    image ->
                                            DescribeTopicResponse.newBuilder()
                                                    .setTopic(
                                                            topics.describe(
                                                                    image,
                                                                    request.getTopic(),
                                                                    caller))
                                                    .setMetadataOffset(image.offset())
                                                    .addAllBrokerAddresses(
                                                            MetadataImageMessages.brokerAddresses(
                                                                    image))
                                                    .build());
                });
    }

    @Override
    public void describeReplicas(
            DescribeReplicasRequest request,
            StreamObserver<DescribeReplicasResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller ->
                        usages.describeTopic(
                                        TopicRefs.key(request.getTopic()),
                                        caller,
                                        this::queryReplicaUsage)
                                .thenApply(MetadataGrpcHandler::replicas));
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
            response.addReplicas(usage);
        }
        return response.build();
    }

    private CompletableFuture<Optional<List<ReplicaDiskUsageService.ReplicaUsage>>>
            queryReplicaUsage(int nodeId, UUID topicId, RequestContext caller) {
        var request = DescribeReplicasRequest.newBuilder().setTopic(TopicRefs.ref(topicId)).build();
        return nodeClient.query(
                nodeId,
                caller,
                (node, responseObserver) ->
                        MetadataServiceGrpc.newStub(node)
                                .describeReplicas(request, responseObserver),
                (DescribeReplicasResponse response) ->
                        response.getReplicasList().stream()
                                .map(MetadataGrpcHandler::replica)
                                .toList());
    }

    private static ReplicaDiskUsageService.ReplicaUsage replica(ReplicaUsage usage) {
        return new ReplicaDiskUsageService.ReplicaUsage(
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
            DescribeClusterRequest request,
            StreamObserver<DescribeClusterResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> {
                    requireDescribe(caller);
                    return awaitImage(
                                    caller,
                                    request.hasMinMetadataOffset(),
                                    request.getMinMetadataOffset())
                            .thenCompose(
                                    image ->
                                            request.getIncludeNodeInfo()
                                                    ? nodeClient
                                                            .query(caller)
                                                            .thenApply(
                                                                    responses ->
                                                                            cluster(
                                                                                    image,
                                                                                    responses))
                                                    : CompletableFuture.completedStage(
                                                            cluster(image)));
                });
    }

    /// Describes the cluster, including the version and clock offset of each node that responded.
    private DescribeClusterResponse cluster(
            ClusterImage image, Map<Integer, NodeInfoClient.NodeResponse> responses) {
        var response = cluster(image).toBuilder();
        var local =
                new NodeInfoClient.NodeResponse(
                        identity.info(context.limits()), StreamTimer.nowMs());
        for (var broker : response.getBrokersBuilderList()) {
            var nodeResponse =
                    broker.getNodeId() == identity.nodeId()
                            ? local
                            : responses.get(broker.getNodeId());
            if (nodeResponse != null) {
                var info = nodeResponse.info();
                broker.setInfo(
                        NodeInfo.newBuilder()
                                .setVersion(info.getVersion())
                                .setCommit(info.getCommit())
                                .setClockAheadMs(
                                        (info.getTimeMs() - nodeResponse.atMs())
                                                - (local.info().getTimeMs() - local.atMs()))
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
                        .setFeatureLevel(MetadataImageMessages.featureLevel(image));
        context.metadata().status().leaderId().ifPresent(response::setControllerId);
        image.brokers()
                .all()
                .forEach(
                        broker -> response.addBrokers(MetadataImageMessages.broker(broker, image)));
        return response.build();
    }

    @Override
    public void describeQuorum(
            DescribeQuorumRequest request,
            StreamObserver<DescribeQuorumResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> quorum.describe(caller).thenApply(QuorumStatusClient::response));
    }

    @Override
    public void getMetadata(
            GetMetadataRequest request, StreamObserver<GetMetadataResponse> responseObserver) {
        calls.execute(
                responseObserver,
                caller -> {
                    requireDescribe(caller);
                    return awaitImage(
                                    caller,
                                    request.hasMinMetadataOffset(),
                                    request.getMinMetadataOffset())
                            .thenCompose(
                                    image ->
                                            request.hasAtOffset()
                                                    ? imageAt(request.getAtOffset())
                                                    : CompletableFuture.completedStage(image))
                            .thenApplyAsync(this::metadata, context.pool());
                });
    }

    private GetMetadataResponse metadata(ClusterImage image) {
        return GetMetadataResponse.newBuilder()
                .setMetadataOffset(image.offset())
                .setImage(MetadataImageMessages.image(image, identity.clusterId()))
                .build();
    }

    private CompletionStage<ClusterImage> imageAt(long offset) {
        if (offset < 0) {
            throw new ApiException(ApiError.badField("at_offset", "must be 0 or more"));
        }
        return context.metadata().imageAt(offset).thenApply(lookup -> requireImage(lookup, offset));
    }

    private static ClusterImage requireImage(ImageLookupResult lookup, long offset) {
        return switch (lookup) {
            case ImageLookupResult.Found(var image) -> image;
            case ImageLookupResult.Unavailable(var earliest, var latest) ->
                    throw new ApiException(
                            ApiError.of(
                                            ErrorReason.METADATA_OFFSET_UNAVAILABLE,
                                            "metadata offset "
                                                    + offset
                                                    + " is not available; the available offsets are"
                                                    + " "
                                                    + earliest
                                                    + " to "
                                                    + latest)
                                    .with("earliest", earliest)
                                    .with("latest", latest));
        };
    }

    @Override
    public void watchMetadata(
            WatchMetadataRequest request, StreamObserver<WatchMetadataResponse> responseObserver) {
        try {
            requireDescribe(CallerInterceptor.caller());
            if (request.hasAfterOffset() && request.getAfterOffset() < 0) {
                throw new ApiException(ApiError.badField("after_offset", "must be 0 or more"));
            }
            if (watches.incrementAndGet() > MAX_WATCHES) {
                watches.decrementAndGet();
                throw new ApiException(
                        ApiError.of(
                                        ErrorReason.WATCH_LIMIT,
                                        "this node has reached its limit of "
                                                + MAX_WATCHES
                                                + " metadata watches")
                                .withViolation("watches", "at most " + MAX_WATCHES + " per node"));
            }
        } catch (ApiException e) {
            calls.fail(responseObserver, CallerInterceptor.caller(), e);
            return;
        }
        var after =
                request.hasAfterOffset()
                        ? OptionalLong.of(request.getAfterOffset())
                        : OptionalLong.empty();
        var call = (ServerCallStreamObserver<WatchMetadataResponse>) responseObserver;
        new MetadataWatchStream(context, identity.clusterId(), call, watches::decrementAndGet)
                .start(after);
    }

    private void requireDescribe(RequestContext caller) {
        context.access().requireCluster(caller, Operation.DESCRIBE);
    }

    /// Returns the latest image, first waiting for it to reach offset `minimum` if one is given.
    private CompletionStage<ClusterImage> awaitImage(
            RequestContext caller, boolean hasMinimum, long minimum) {
        if (!hasMinimum || minimum <= context.metadata().image().offset()) {
            return CompletableFuture.completedStage(context.metadata().image());
        }
        long waitMs = caller.timeoutMs(StreamTimer.nowMs(), ApiLimits.ACK_TIMEOUT_MS);
        return context.metadata()
                .imageAtLeast(minimum)
                .toCompletableFuture()
                .orTimeout(waitMs, TimeUnit.MILLISECONDS)
                .exceptionally(failure -> failOffsetNotReached(minimum, failure));
    }

    private ClusterImage failOffsetNotReached(long minimum, Throwable failure) {
        long offset = context.metadata().image().offset();
        if (failure instanceof TimeoutException) {
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.METADATA_OFFSET_NOT_REACHED,
                                    "timed out waiting for metadata offset "
                                            + minimum
                                            + "; this node is at offset "
                                            + offset)
                            .with("latest", offset));
        }
        throw new ApiException(StreamErrors.stopping());
    }
}
