// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.command.CommittedCommandResult;
import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandResult.Done;
import dev.weir.metadata.controller.core.CommandResult.LeadersElected;
import dev.weir.metadata.controller.core.CommandResult.VotersUpdated;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.record.QuorumVoter;

import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Gatherers;

/// Handles cluster-level admin requests: adding and removing quorum voters, unregistering brokers,
/// electing partition leaders, and raising the feature level. Stateless.
///
/// A rejected request throws, or fails its stage with, an [ApiException].
public final class ClusterAdminService {

    private static final int MAX_HOST_LENGTH = 253;
    private static final int MAX_PORT = 65_535;

    /// A safety limit. Each round commits one metadata batch with thousands of elections, so no
    /// cluster needs more rounds.
    private static final int MAX_ELECTION_ROUNDS = 100;

    private final MetadataSource metadata;
    private final AccessControl access;
    private final CommandSubmitter submitter;

    ClusterAdminService(MetadataSource metadata, AccessControl access, CommandSubmitter submitter) {
        this.metadata = metadata;
        this.access = access;
        this.submitter = submitter;
    }

    /// Adds a node as a voter of the metadata quorum.
    ///
    /// @param directoryId the ID of the node's metadata directory
    /// @param host the host at which the other voters reach the node
    public CompletionStage<CommittedCommandResult<VotersUpdated>> addVoter(
            int nodeId, UUID directoryId, String host, int port, RequestContext caller) {
        access.requireOperate(caller);
        if (host.isBlank() || host.length() > MAX_HOST_LENGTH) {
            throw new ApiException(
                    ApiError.badField(
                            "host",
                            "must be a host name or IP address of 1 to "
                                    + MAX_HOST_LENGTH
                                    + " characters"));
        }
        if (port < 1 || port > MAX_PORT) {
            throw new ApiException(ApiError.badField("port", "must be between 1 and " + MAX_PORT));
        }
        requireNodeId(nodeId);
        var voter = new QuorumVoter(nodeId, directoryId, new Endpoint(host, port));
        return submitter.submit(new ControllerCommand.AddVoter(voter), VotersUpdated.class, caller);
    }

    /// Removes the voter with the given node ID and metadata directory ID from the quorum.
    public CompletionStage<CommittedCommandResult<VotersUpdated>> removeVoter(
            int nodeId, UUID directoryId, RequestContext caller) {
        access.requireOperate(caller);
        requireNodeId(nodeId);
        var command = new ControllerCommand.RemoveVoter(nodeId, directoryId);
        return submitter.submit(command, VotersUpdated.class, caller);
    }

    /// Unregisters a broker that has been shut down permanently and is not a voter.
    public CompletionStage<CommittedCommandResult<Done>> removeBroker(
            int nodeId, RequestContext caller) {
        access.requireOperate(caller);
        requireNodeId(nodeId);
        // The quorum would keep counting the node, and tolerate one failure less.
        if (metadata.status().voters().stream().anyMatch(voter -> voter.nodeId() == nodeId)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.BROKER_IN_USE,
                            "node %d is a voter of the metadata quorum; run 'weir cluster decommission %d', or first remove it from the quorum with 'weir cluster remove-voter'"
                                    .formatted(nodeId, nodeId)));
        }
        return submitter.submit(new ControllerCommand.UnregisterBroker(nodeId), Done.class, caller);
    }

    /// Raises the cluster's feature level, which cannot be undone. The current level is accepted
    /// and changes nothing.
    public CompletionStage<CommittedCommandResult<Done>> finalizeUpgrade(
            int level, boolean validateOnly, RequestContext caller) {
        access.requireOperate(caller);
        var image = metadata.image();
        if (level < image.featureLevel()) {
            throw new ApiException(
                    ApiError.badField(
                            "feature_level",
                            "must be at least the current level %d, not %d; the level cannot be lowered"
                                    .formatted(image.featureLevel(), level)));
        }
        return submitter.submit(
                new ControllerCommand.FinalizeUpgrade(level, validateOnly), Done.class, caller);
    }

    /// The outcome of leader elections.
    ///
    /// @param partitions the partitions whose leader changed, by topic name; omits the topics that
    ///   the caller may not describe
    public record Elected(SortedMap<String, SortedSet<Integer>> partitions, long metadataOffset) {}

    /// Triggers leader elections.
    ///
    /// @param requested the partitions, or an empty optional for all partitions, which is not
    ///   allowed for an unclean election
    /// @param allowsLoss whether the caller has confirmed that records may be lost, which an
    ///   unclean election requires
    public CompletionStage<Elected> electLeaders(
            Optional<List<RequestedPartition>> requested,
            ElectionKind kind,
            boolean allowsLoss,
            RequestContext caller) {
        access.requireOperate(caller);
        if (requested.isEmpty() && kind == ElectionKind.UNCLEAN) {
            throw new ApiException(
                    ApiError.badField(
                            "partitions",
                            "must not be empty for an unclean election, which can lose acknowledged"
                                    + " records"));
        }
        if (!allowsLoss && kind == ElectionKind.UNCLEAN) {
            throw new ApiException(
                    ApiError.badField(
                            "allow_loss",
                            "must be set for an unclean election, which can lose acknowledged"
                                    + " records; preview the election, then confirm it"));
        }
        var partitions =
                requested
                        .map(keys -> resolvePartitions(keys, caller))
                        .orElseGet(this::allPartitions);
        if (partitions.isEmpty()) {
            return CompletableFuture.completedStage(
                    new Elected(new TreeMap<>(), metadata.image().offset()));
        }
        var elected = new TreeSet<TopicIdPartition>();
        CompletionStage<Long> offset = CompletableFuture.completedStage(0L);
        for (var part :
                partitions.stream()
                        .gather(
                                Gatherers.windowFixed(
                                        ControllerCommand.ElectLeaders.MAX_PARTITIONS))
                        .toList()) {
            offset = offset.thenCompose(_ -> elect(new TreeSet<>(part), kind, elected, 0, caller));
        }
        return offset.thenApply(last -> new Elected(visible(elected, caller), last));
    }

    private SortedSet<TopicIdPartition> resolvePartitions(
            Collection<RequestedPartition> requested, RequestContext caller) {
        var image = metadata.image();
        var partitions = new TreeSet<TopicIdPartition>();
        for (var key : requested) {
            var topic = access.resolveTopic(image, key.topic(), caller, Operation.DESCRIBE);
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

    /// Repeats the command until it changes nothing, and returns the last metadata offset.
    private CompletionStage<Long> elect(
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
                            return CompletableFuture.completedStage(committed.metadataOffset());
                        });
    }

    private SortedMap<String, SortedSet<Integer>> visible(
            Set<TopicIdPartition> partitions, RequestContext caller) {
        var topics = metadata.image().topics();
        var byName = new TreeMap<String, SortedSet<Integer>>();
        for (var id : partitions) {
            topics.topic(id.topicId())
                    .map(topic -> byName.computeIfAbsent(topic.name(), _ -> new TreeSet<>()))
                    .ifPresent(numbers -> numbers.add(id.partition()));
        }
        byName.keySet().removeIf(name -> !access.mayDescribeTopic(caller, name));
        return byName;
    }

    private static void requireNodeId(int nodeId) {
        if (nodeId < 1) {
            throw new ApiException(ApiError.badField("node_id", "must be at least 1"));
        }
    }
}
