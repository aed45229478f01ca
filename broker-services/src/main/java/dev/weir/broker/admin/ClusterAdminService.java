// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.PartitionKey;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.common.Endpoint;
import dev.weir.metadata.controller.core.CommandResult.Done;
import dev.weir.metadata.controller.core.CommandResult.LeadersElected;
import dev.weir.metadata.controller.core.CommandResult.VotersUpdated;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.record.QuorumVoter;

import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Who votes, who leads, who is gone. Stateless.
///
/// All calls fail, or throw, an [ApiException] when the change is refused.
public final class ClusterAdminService {

    private static final int MAX_HOST_LENGTH = 253;
    private static final int MAX_PORT = 65_535;

    /// One batch takes thousands of elections; this many batches are all there can be.
    private static final int MAX_ELECTION_ROUNDS = 100;

    private final MetadataSource metadata;
    private final AccessControl access;
    private final CommandSubmitter submitter;

    ClusterAdminService(MetadataSource metadata, AccessControl access, CommandSubmitter submitter) {
        this.metadata = metadata;
        this.access = access;
        this.submitter = submitter;
    }

    /// Lets a node vote in the metadata quorum.
    ///
    /// @param directoryId of the node's metadata
    /// @param host where the quorum reaches it
    public CompletionStage<CommittedChange<VotersUpdated>> addVoter(
            int nodeId, UUID directoryId, String host, int port, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        if (host.isBlank() || host.length() > MAX_HOST_LENGTH) {
            throw new ApiException(ApiError.badField("host", "must name a host"));
        }
        if (port < 1 || port > MAX_PORT) {
            throw new ApiException(ApiError.badField("port", "must be 1 to " + MAX_PORT));
        }
        requireNodeId(nodeId);
        var voter = new QuorumVoter(nodeId, directoryId, new Endpoint(host, port));
        return submitter.submit(new ControllerCommand.AddVoter(voter), VotersUpdated.class, caller);
    }

    public CompletionStage<CommittedChange<VotersUpdated>> removeVoter(
            int nodeId, UUID directoryId, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        requireNodeId(nodeId);
        var command = new ControllerCommand.RemoveVoter(nodeId, directoryId);
        return submitter.submit(command, VotersUpdated.class, caller);
    }

    /// Forgets a broker that is stopped for good.
    public CompletionStage<CommittedChange<Done>> removeBroker(int nodeId, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        requireNodeId(nodeId);
        return submitter.submit(new ControllerCommand.UnregisterBroker(nodeId), Done.class, caller);
    }

    /// Has leaders elected anew.
    ///
    /// @param requested in which partitions; none: in all
    /// @return those that have another leader now
    public CompletionStage<CommittedChange<LeadersElected>> electLeaders(
            Collection<PartitionKey> requested, ElectionKind kind, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        if (requested.isEmpty() && kind == ElectionKind.UNCLEAN) {
            throw new ApiException(
                    ApiError.badField(
                            "partitions", "must name those that may lose records by the election"));
        }
        var partitions =
                requested.isEmpty() ? allPartitions() : resolvePartitions(requested, caller);
        return elect(partitions, kind, new TreeSet<>(), 0, caller);
    }

    private SortedSet<TopicIdPartition> resolvePartitions(
            Collection<PartitionKey> requested, RequestContext caller) {
        var image = metadata.image();
        var partitions = new TreeSet<TopicIdPartition>();
        for (var key : requested) {
            var topic = access.resolveTopic(image, key.topic(), caller, Operation.ALTER);
            partitions.add(new TopicIdPartition(topic.topicId(), key.number()));
        }
        return partitions;
    }

    private SortedSet<TopicIdPartition> allPartitions() {
        var partitions = new TreeSet<TopicIdPartition>();
        for (var topic : metadata.image().topics().all()) {
            for (var i = 0; i < topic.partitions().size(); i++) {
                partitions.add(new TopicIdPartition(topic.topicId(), i));
            }
        }
        return partitions;
    }

    /// A batch holds so many elections: what is left over is asked for again.
    private CompletionStage<CommittedChange<LeadersElected>> elect(
            SortedSet<TopicIdPartition> partitions,
            ElectionKind kind,
            SortedSet<TopicIdPartition> elected,
            int round,
            RequestContext caller) {
        return submitter
                .submit(
                        new ControllerCommand.ElectLeaders(partitions, kind),
                        LeadersElected.class,
                        caller)
                .thenCompose(
                        committed -> {
                            elected.addAll(committed.result().changed());
                            if (!committed.result().changed().isEmpty()
                                    && round < MAX_ELECTION_ROUNDS) {
                                return elect(partitions, kind, elected, round + 1, caller);
                            }
                            return CompletableFuture.completedStage(
                                    new CommittedChange<>(
                                            new LeadersElected(elected),
                                            committed.metadataOffset()));
                        });
    }

    private static void requireNodeId(int nodeId) {
        if (nodeId < 1) {
            throw new ApiException(ApiError.badField("node_id", "must be at least 1"));
        }
    }
}
