// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.metadata.image.ApplyResult.Applied;
import dev.weir.metadata.image.ApplyResult.SkipReason;
import dev.weir.metadata.image.ApplyResult.Skipped;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;

import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

import java.util.List;
import java.util.Optional;

/// An immutable snapshot of all cluster metadata at one offset of the metadata log, like Kafka's
/// `MetadataImage`.
///
/// Two nodes that have applied the same entries hold equal images, whether they started from an
/// empty image or from a snapshot.
///
/// @param offset the metadata offset, which is the Raft index of the last applied batch; 0 for the
///   empty image
/// @param activation identifies the controller activation whose batches are accepted
/// @param features the feature levels, sorted by name
/// @param configs the dynamic configuration
/// @param security the users, ACLs and quotas
/// @param nextProducerId the lowest producer id that has never been allocated
public record ClusterImage(
        long offset,
        ControllerActivationState activation,
        PSortedMap<String, Integer> features,
        TopicsImage topics,
        BrokersImage brokers,
        ConfigsImage configs,
        SecurityImage security,
        long nextProducerId) {

    /// The image before the first entry.
    public static final ClusterImage EMPTY =
            new ClusterImage(
                    0,
                    ControllerActivationState.NONE,
                    TreePMap.empty(),
                    TopicsImage.EMPTY,
                    BrokersImage.EMPTY,
                    ConfigsImage.EMPTY,
                    SecurityImage.EMPTY,
                    0);

    /// Applies one log entry, or skips it if the controller did not base it on this image (ADR
    /// 0005).
    ///
    /// The result is deterministic. A skipped entry changes nothing, not even the offset.
    ///
    /// @param term the Raft term of the log entry
    /// @param index the Raft index of the log entry; must be greater than [#offset]
    /// @throws IllegalStateException if a record contradicts the image, in which case the node must
    ///   halt
    public ApplyResult apply(MetadataBatch batch, long term, long index) {
        if (index <= offset) {
            throw new IllegalStateException(
                    "cannot apply metadata log entry "
                            + index
                            + ": the image is already at offset "
                            + offset);
        }
        var skip = fence(batch, term);
        if (skip.isPresent()) {
            return new Skipped(skip.get());
        }
        var next =
                new ControllerActivationState(
                        term, batch.activationId(), batch.seq(), activation.timelines());
        if (batch.records().getFirst() instanceof ControllerActivated(_, _, var timelineId)
                && timelineId.isPresent()) {
            next = next.branch(timelineId.get(), offset);
        }
        var replay = new ImageBuilder(this);
        batch.records().forEach(replay::replay);
        return new Applied(replay.image(index, next), replay.delta(index, batch.records()));
    }

    /// Returns the image after `records`, with the same offset and activation and without fencing
    /// checks. The controller decides against such an image while its proposals are in flight.
    ///
    /// @throws IllegalStateException if a record contradicts the image
    public ClusterImage with(List<MetadataRecord> records) {
        var replay = new ImageBuilder(this);
        records.forEach(replay::replay);
        return replay.image(offset, activation);
    }

    /// Returns the cluster's level of `weir.version`, which determines the record types that the
    /// controller may write.
    public int featureLevel() {
        return features.getOrDefault(
                FeatureLevelSet.WEIR_VERSION, FeatureLevels.MIN_WEIR_VERSION_LEVEL);
    }

    /// Returns the position of this image, or empty if no timeline has started yet.
    public Optional<TimelinePosition> position() {
        return activation.timelines().position(offset);
    }

    /// Returns how this image relates to `position`.
    public TimelineRelation relationTo(TimelinePosition position) {
        return activation.timelines().relationTo(position, offset);
    }

    /// Returns this image with other configuration values, to evaluate a change before it is made.
    public ClusterImage withConfigs(ConfigsImage other) {
        return new ClusterImage(
                offset, activation, features, topics, brokers, other, security, nextProducerId);
    }

    /// Returns this image as if the activation's last batch had the sequence number `seq`.
    public ClusterImage withLastSeq(long seq) {
        var other =
                new ControllerActivationState(
                        activation.term(), activation.activationId(), seq, activation.timelines());
        return new ClusterImage(
                offset, other, features, topics, brokers, configs, security, nextProducerId);
    }

    /// Returns this image with other topics.
    public ClusterImage withTopics(TopicsImage other) {
        return new ClusterImage(
                offset, activation, features, other, brokers, configs, security, nextProducerId);
    }

    private Optional<SkipReason> fence(MetadataBatch batch, long term) {
        if (batch.records().getFirst() instanceof ControllerActivated(var decidedIn, var id, _)) {
            if (decidedIn != term) {
                return Optional.of(SkipReason.ACTIVATION_OF_ANOTHER_TERM);
            }
            return id > activation.activationId()
                    ? Optional.empty()
                    : Optional.of(SkipReason.ACTIVATION_NOT_NEWER);
        }
        if (batch.activationId() != activation.activationId()) {
            return Optional.of(SkipReason.OTHER_ACTIVATION);
        }
        if (term != activation.term()) {
            return Optional.of(SkipReason.BATCH_OF_ANOTHER_TERM);
        }
        return batch.seq() == activation.lastSeq() + 1
                ? Optional.empty()
                : Optional.of(SkipReason.SEQUENCE_GAP);
    }
}
