// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.PartitionKey;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandResult.Done;
import dev.weir.metadata.controller.core.CommandResult.Elected;
import dev.weir.metadata.controller.core.CommandResult.VotersNow;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.ElectionKind;
import dev.weir.metadata.name.Endpoint;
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
public final class ClusterAdmin {

    private static final int HOST_LENGTH_MAX = 253;
    private static final int PORT_MAX = 65_535;

    /// One batch takes thousands of elections; this many batches are all there can be.
    private static final int ROUNDS_MAX = 100;

    private final MetadataSource metadata;
    private final Access access;
    private final Changes changes;

    ClusterAdmin(MetadataSource metadata, Access access, Changes changes) {
        this.metadata = metadata;
        this.access = access;
        this.changes = changes;
    }

    /// Lets a node vote in the metadata quorum.
    ///
    /// @param directoryId of the node's metadata
    /// @param host where the quorum reaches it
    public CompletionStage<Changed<VotersNow>> addVoter(
            int nodeId, UUID directoryId, String host, int port, Caller caller) {
        access.requireCluster(caller, Operation.ALTER);
        if (host.isBlank() || host.length() > HOST_LENGTH_MAX) {
            throw new ApiException(ApiError.badField("host", "must name a host"));
        }
        if (port < 1 || port > PORT_MAX) {
            throw new ApiException(ApiError.badField("port", "must be 1 to " + PORT_MAX));
        }
        requireNodeId(nodeId);
        var voter = new QuorumVoter(nodeId, directoryId, new Endpoint(host, port));
        return changes.submit(new ControllerCommand.AddVoter(voter), VotersNow.class, caller);
    }

    public CompletionStage<Changed<VotersNow>> removeVoter(
            int nodeId, UUID directoryId, Caller caller) {
        access.requireCluster(caller, Operation.ALTER);
        requireNodeId(nodeId);
        var command = new ControllerCommand.RemoveVoter(nodeId, directoryId);
        return changes.submit(command, VotersNow.class, caller);
    }

    /// Forgets a broker that is stopped for good.
    public CompletionStage<Changed<Done>> removeBroker(int nodeId, Caller caller) {
        access.requireCluster(caller, Operation.ALTER);
        requireNodeId(nodeId);
        return changes.submit(new ControllerCommand.UnregisterBroker(nodeId), Done.class, caller);
    }

    /// Has leaders elected anew.
    ///
    /// @param wanted in which partitions; none: in all
    /// @return those that have another leader now
    public CompletionStage<Changed<Elected>> electLeaders(
            Collection<PartitionKey> wanted, ElectionKind kind, Caller caller) {
        access.requireCluster(caller, Operation.ALTER);
        if (wanted.isEmpty() && kind == ElectionKind.UNCLEAN) {
            throw new ApiException(
                    ApiError.badField(
                            "partitions", "must name those that may lose records by the election"));
        }
        var partitions = wanted.isEmpty() ? all() : known(wanted, caller);
        return elect(partitions, kind, new TreeSet<>(), 0, caller);
    }

    private SortedSet<TopicIdPartition> known(Collection<PartitionKey> wanted, Caller caller) {
        var image = metadata.image();
        var partitions = new TreeSet<TopicIdPartition>();
        for (var each : wanted) {
            var topic = access.topic(image, each.topic(), caller, Operation.ALTER);
            partitions.add(new TopicIdPartition(topic.topicId(), each.number()));
        }
        return partitions;
    }

    private SortedSet<TopicIdPartition> all() {
        var partitions = new TreeSet<TopicIdPartition>();
        for (var topic : metadata.image().topics().all()) {
            for (var i = 0; i < topic.partitions().size(); i++) {
                partitions.add(new TopicIdPartition(topic.topicId(), i));
            }
        }
        return partitions;
    }

    /// A batch holds so many elections: what is left over is asked for again.
    private CompletionStage<Changed<Elected>> elect(
            SortedSet<TopicIdPartition> partitions,
            ElectionKind kind,
            SortedSet<TopicIdPartition> elected,
            int round,
            Caller caller) {
        return changes.submit(
                        new ControllerCommand.ElectLeaders(partitions, kind), Elected.class, caller)
                .thenCompose(
                        done -> {
                            elected.addAll(done.result().changed());
                            if (!done.result().changed().isEmpty() && round < ROUNDS_MAX) {
                                return elect(partitions, kind, elected, round + 1, caller);
                            }
                            return CompletableFuture.completedStage(
                                    new Changed<>(new Elected(elected), done.metadataOffset()));
                        });
    }

    private static void requireNodeId(int nodeId) {
        if (nodeId < 1) {
            throw new ApiException(ApiError.badField("node_id", "must be at least 1"));
        }
    }
}
