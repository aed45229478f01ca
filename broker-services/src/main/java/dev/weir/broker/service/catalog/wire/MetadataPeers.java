// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog.wire;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.DescribeNodeConfigsRequest;
import dev.weir.api.v1.DescribeNodeConfigsResponse;
import dev.weir.api.v1.DescribeQuorumRequest;
import dev.weir.api.v1.DescribeQuorumResponse;
import dev.weir.api.v1.DescribeReplicasRequest;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.QuorumVoter;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.EffectiveConfigValue;
import dev.weir.broker.service.catalog.NodeInfoService;
import dev.weir.broker.service.catalog.QuorumProgressService.Report;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService.ReplicaUsage;
import dev.weir.metadata.config.ConfigResolver;
import dev.weir.metadata.quorum.QuorumStatus.Progress;
import dev.weir.replica.Partition;
import dev.weir.time.Clock;

import io.grpc.MethodDescriptor;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Queries the local state of another node through `weir.v1.MetadataService`. A result is empty if
/// the call fails or takes more than two seconds. Thread-safe; never blocks.
public record MetadataPeers(PeerClient peers) {

    private static final long TIMEOUT_MS = 2_000;

    /// Requests a node's build and clock state.
    public CompletableFuture<Optional<NodeInfoService.NodeInfo>> info(
            int nodeId, RequestContext caller) {
        long sentMs = Clock.SYSTEM.monotonicMs();
        // The peer reads its clock between the request and the response; assume the midpoint.
        return call(
                nodeId,
                caller,
                MetadataServiceGrpc.getGetServerInfoMethod(),
                GetServerInfoRequest.getDefaultInstance(),
                info ->
                        new NodeInfoService.NodeInfo(
                                info.getVersion(),
                                info.getCommit(),
                                info.getClockWarning(),
                                info.getTimeMs(),
                                (sentMs + Clock.SYSTEM.monotonicMs()) / 2));
    }

    /// Requests a node's complete configuration.
    public CompletableFuture<Optional<List<EffectiveConfigValue>>> configs(
            int nodeId, RequestContext caller) {
        var request = DescribeNodeConfigsRequest.newBuilder().setNodeId(nodeId).build();
        var method = MetadataServiceGrpc.getDescribeNodeConfigsMethod();
        return call(nodeId, caller, method, request, MetadataPeers::configValues)
                .thenApply(response -> response.flatMap(Function.identity()));
    }

    private static Optional<List<EffectiveConfigValue>> configValues(
            DescribeNodeConfigsResponse response) {
        var values = response.getConfigsList().stream().map(MetadataPeers::configValue).toList();
        return response.getKnown() ? Optional.of(values) : Optional.empty();
    }

    private static EffectiveConfigValue configValue(ConfigEntry entry) {
        var source = entry.getSource().name().replace("CONFIG_SOURCE_", "");
        return new EffectiveConfigValue(
                entry.getName(),
                entry.getValue(),
                ConfigResolver.Source.valueOf(source),
                entry.getDefaultValue(),
                entry.getDescription(),
                entry.getDynamic(),
                entry.getSensitive(),
                entry.getNote());
    }

    /// Requests a node's view of the quorum.
    public CompletableFuture<Optional<Report>> quorum(int nodeId, RequestContext caller) {
        return call(
                nodeId,
                caller,
                MetadataServiceGrpc.getDescribeQuorumMethod(),
                DescribeQuorumRequest.getDefaultInstance(),
                MetadataPeers::report);
    }

    private static Report report(DescribeQuorumResponse response) {
        return new Report(
                response.getTerm(),
                response.getCommittedIndex(),
                response.getAppliedIndex(),
                response.getMetadataOffset(),
                response.getVotersList().stream()
                        .filter(QuorumVoter::hasContactAgeMs)
                        .map(
                                voter ->
                                        new Progress(
                                                voter.getNodeId(),
                                                voter.getMatchIndex(),
                                                voter.getContactAgeMs()))
                        .toList());
    }

    /// Requests the usage of a node's replicas of a topic.
    public CompletableFuture<Optional<List<ReplicaUsage>>> replicas(
            int nodeId, UUID topicId, RequestContext caller) {
        return call(
                nodeId,
                caller,
                MetadataServiceGrpc.getDescribeReplicasMethod(),
                DescribeReplicasRequest.newBuilder().setTopic(TopicRefs.ref(topicId)).build(),
                response -> response.getReplicasList().stream().map(MetadataPeers::usage).toList());
    }

    private static ReplicaUsage usage(dev.weir.api.v1.ReplicaUsage usage) {
        var lastWriteMs =
                usage.hasLastWriteMs()
                        ? OptionalLong.of(usage.getLastWriteMs())
                        : OptionalLong.empty();
        return new ReplicaUsage(
                usage.getPartition(),
                usage.getNodeId(),
                new Partition.Usage(usage.getSizeBytes(), usage.getBytesPerSecond(), lastWriteMs),
                usage.hasUploadBacklogBytes()
                        ? OptionalLong.of(usage.getUploadBacklogBytes())
                        : OptionalLong.empty());
    }

    private <Q, R, A> CompletableFuture<Optional<A>> call(
            int nodeId,
            RequestContext caller,
            MethodDescriptor<Q, R> method,
            Q request,
            Function<R, A> decoder) {
        var bounded = caller.withTimeout(Clock.SYSTEM.monotonicMs(), TIMEOUT_MS);
        return peers.call(nodeId, bounded, method, request, decoder)
                .handle((result, _) -> Optional.ofNullable(result));
    }
}
