// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.loss;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.admin.command.CommandSubmitter;
import dev.weir.broker.service.admin.loss.core.UnacknowledgedLosses;
import dev.weir.broker.service.admin.loss.core.UnacknowledgedLosses.PartitionLoss;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand.AcknowledgeLoss;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.LossAcknowledged;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/// Lets an operator list and acknowledge the events in which the cluster may have lost data. There
/// are two kinds: a partition leader was elected without proof that it had all committed records,
/// or the metadata quorum was rebuilt with `weir recover-quorum`.
///
/// Stateless. A rejected request throws, or fails its stage with, an [ApiException].
public record LossService(AccessControl access, CommandSubmitter submitter) {

    /// A loss that the caller has seen.
    public record RequestedLoss(RequestedPartition partition, int uncleanEpoch) {}

    /// The outcome of an acknowledgement.
    ///
    /// @param remaining the requested partitions whose current loss has another epoch
    public record Acknowledged(List<PartitionLoss> remaining, long metadataOffset) {}

    /// Lists the unacknowledged losses. Requires `DESCRIBE` on the cluster, and on a named topic.
    ///
    /// @param topic empty for all topics
    /// @param partitions the partition indexes; empty for all
    public UnacknowledgedLosses list(
            Optional<RequestedTopic> topic, Set<Integer> partitions, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var image = submitter.metadata().image();
        var topicId =
                topic.map(key -> access.resolveTopic(image, key, caller, Operation.DESCRIBE))
                        .map(TopicImage::topicId);
        return UnacknowledgedLosses.of(
                image,
                id ->
                        topicId.map(id.topicId()::equals).orElse(true)
                                && (partitions.isEmpty() || partitions.contains(id.partition())),
                access.visibility(caller).topics());
    }

    /// Durably acknowledges the losses with exactly these epochs. Idempotent. Requires `OPERATE` on
    /// the cluster and `DESCRIBE` on the topics.
    ///
    /// @param recoveryEpoch the quorum recovery that the caller saw, or 0 for none
    public CompletionStage<Acknowledged> acknowledge(
            List<RequestedLoss> requested, long recoveryEpoch, RequestContext caller) {
        access.requireOperate(caller);
        if (requested.size() > AcknowledgeLoss.MAX_PARTITIONS) {
            throw new ApiException(
                    ApiError.badField(
                            "partitions",
                            "must have at most %d entries, not %d"
                                    .formatted(AcknowledgeLoss.MAX_PARTITIONS, requested.size())));
        }
        var image = submitter.metadata().image();
        var losses = requested.stream().map(loss -> resolve(loss, image, caller)).toList();
        return submitter
                .submit(
                        new AcknowledgeLoss(losses, recoveryEpoch),
                        CommandResult.Done.class,
                        caller)
                .thenApply(done -> new Acknowledged(remaining(losses), done.metadataOffset()));
    }

    private LossAcknowledged resolve(
            RequestedLoss loss, ClusterImage image, RequestContext caller) {
        var topic =
                access.resolveTopic(image, loss.partition().topic(), caller, Operation.DESCRIBE);
        int partition = loss.partition().number();
        if (partition < 0 || loss.uncleanEpoch() < 1) {
            throw new ApiException(
                    ApiError.badField(
                            "partitions",
                            "needs a partition of 0 or more and an epoch of 1 or more, not %d and %d"
                                    .formatted(partition, loss.uncleanEpoch())));
        }
        return new LossAcknowledged(topic.topicId(), partition, loss.uncleanEpoch());
    }

    private List<PartitionLoss> remaining(List<LossAcknowledged> requested) {
        var epochs = new TreeMap<TopicIdPartition, Integer>();
        for (var loss : requested) {
            epochs.put(new TopicIdPartition(loss.topicId(), loss.partition()), loss.uncleanEpoch());
        }
        var image = submitter.metadata().image();
        return UnacknowledgedLosses.of(image, epochs::containsKey, _ -> true).partitions().stream()
                .filter(loss -> loss.uncleanEpoch() != epochs.getOrDefault(loss.id(), 0))
                .toList();
    }
}
