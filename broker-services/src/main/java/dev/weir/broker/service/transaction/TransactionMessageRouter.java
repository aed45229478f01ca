// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.transaction.wire.TransactionLinks;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.TransactionChannel;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionalProducerIds;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Delivers the [TransactionMessage]s between transaction coordinators and the partitions in their
/// transactions. Each message goes to the leader of the recipient's partition.
///
/// A message for this node is delivered on the calling thread, without being encoded. A message is
/// dropped if the partition has no leader. A message that came from another node is never forwarded
/// again.
///
/// Thread-safe; never blocks.
public final class TransactionMessageRouter implements TransactionChannel {

    /// The recipients of messages on this node. None of them may block.
    ///
    /// @param offsetsTopic the topic whose partitions stand for their groups
    /// @param groups receives the messages for that topic
    public record Recipients(
            Consumer<TransactionMessage.ToCoordinator> coordinator,
            CoordinatorTopic offsetsTopic,
            Consumer<TransactionMessage.ToParticipant> groups,
            PartitionRegistry partitions) {}

    private static final int NO_NODE = -1;

    private final int nodeId;
    private final Supplier<ClusterImage> image;
    private final TransactionLinks links;
    private final Recipients recipients;

    /// @param nodeId the id of this node
    /// @param image supplies the latest metadata image
    public TransactionMessageRouter(
            int nodeId,
            Supplier<ClusterImage> image,
            TransactionLinks links,
            Recipients recipients) {
        this.nodeId = nodeId;
        this.image = image;
        this.links = links;
        this.recipients = recipients;
    }

    @Override
    public void send(TransactionMessage.ToCoordinator message) {
        var shards = TransactionCoordinator.STATE_TOPIC.partitions(image.get());
        if (!shards.isEmpty() && TransactionalProducerIds.contains(message.producerId())) {
            int leader =
                    shards.get(TransactionalProducerIds.shardOf(message.producerId()))
                            .leader()
                            .orElse(NO_NODE);
            if (leader == nodeId) {
                deliver(message);
            } else if (leader != NO_NODE) {
                links.send(leader, List.of(message));
            }
        }
    }

    /// Sends a coordinator's messages, those for one node together.
    public void sendAll(List<TransactionMessage.ToParticipant> messages) {
        var topics = image.get().topics();
        var byNode = new HashMap<Integer, List<TransactionMessage.ToParticipant>>();
        for (var message : messages) {
            int leader =
                    topics.partition(message.participant())
                            .map(state -> state.leader().orElse(NO_NODE))
                            .orElse(NO_NODE);
            byNode.computeIfAbsent(leader, _ -> new ArrayList<>()).add(message);
        }
        byNode.remove(NO_NODE);
        var local = byNode.remove(nodeId);
        // Other nodes first, because a local partition may write its marker on this thread.
        byNode.forEach(links::send);
        if (local != null) {
            local.forEach(this::deliver);
        }
    }

    /// Returns the receiver of the messages on a stream from another node.
    ///
    /// @throws ApiException `ACL_DENIED` unless the caller is a node
    public Consumer<TransactionMessage> openReceiver(RequestContext caller) {
        if (!(caller.principal() instanceof Principal.Node)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.ACL_DENIED, "only nodes may send transaction messages"));
        }
        return this::deliver;
    }

    private void deliver(TransactionMessage message) {
        switch (message) {
            case TransactionMessage.ToCoordinator toCoordinator ->
                    recipients.coordinator().accept(toCoordinator);
            case TransactionMessage.ToParticipant toGroups
                    when isOffsetsPartition(toGroups.participant()) ->
                    recipients.groups().accept(toGroups);
            case TransactionMessage.ToParticipant toPartition ->
                    recipients
                            .partitions()
                            .find(toPartition.participant())
                            .ifPresent(partition -> partition.onTransactionMessage(toPartition));
        }
    }

    private boolean isOffsetsPartition(TopicIdPartition id) {
        return recipients
                .offsetsTopic()
                .find(image.get())
                .filter(topic -> topic.topicId().equals(id.topicId()))
                .isPresent();
    }
}
