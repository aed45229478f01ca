// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand.AttachRemoteLog;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand.CommitRemoteLog;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand.RemoveTombstones;
import dev.weir.metadata.controller.core.ControllerCommand.RemoteLogCommand.StartDeleteDelay;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.RemoteLogChanged;
import dev.weir.metadata.record.RemoteLogTombstone;
import dev.weir.metadata.record.RemoteLogTombstoneRemoved;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Decides at the controller whether to accept each [RemoteLogCommand], such as a leader's commit
/// of a new manifest for tiered storage.
///
/// A deposed leader can still upload, and some object stores ignore conditional writes. The
/// controller therefore fences uploads: it accepts a manifest only in the current leader epoch, and
/// only in place of the version that the leader built on. Every later leader is thus elected on an
/// image that contains the commit.
final class RemoteLogDecider {

    /// The numbers of a restored or adopted manifest come from the object store. These limits keep
    /// them from exhausting the cluster's epochs, versions and offsets.
    private static final int MAX_FOREIGN_EPOCH = 3 << 29;

    private static final long MAX_FOREIGN_NUMBER = 1L << 62;

    private RemoteLogDecider() {}

    static ControllerDecision decide(RemoteLogCommand command, ClusterImage image) {
        return switch (command) {
            case CommitRemoteLog commit -> commit(commit, image);
            case AttachRemoteLog attach -> attach(attach, image);
            case StartDeleteDelay(var tombstones, long timeMs) ->
                    change(tombstones, image, each -> each.startedAt(timeMs));
            case RemoveTombstones(var tombstones) ->
                    change(
                            tombstones,
                            image,
                            each -> new RemoteLogTombstoneRemoved(each.topicId()));
        };
    }

    private static ControllerDecision commit(CommitRemoteLog command, ClusterImage image) {
        var records = new ArrayList<MetadataRecord>();
        var results = new ArrayList<Optional<CommandRejection>>();
        for (var commit : command.commits()) {
            if (isApplied(commit, image)) {
                results.add(Optional.empty());
                continue;
            }
            var rejection =
                    validate(commit, image)
                            .or(() -> validateLeader(command.nodeId(), state(commit, image)));
            results.add(rejection);
            if (rejection.isEmpty()) {
                records.add(record(commit));
                if (commit.isAdoption()) {
                    records.add(nextLeaderEpoch(commit, image));
                }
            }
        }
        return ControllerDecision.accept(records, new CommandResult.ItemResults(results));
    }

    private static ControllerDecision attach(AttachRemoteLog command, ClusterImage image) {
        var commit = command.commit();
        if (isApplied(commit, image)) {
            return ControllerDecision.accept(new CommandResult.Done());
        }
        var rejection = validate(commit, image);
        if (rejection.isPresent()) {
            return new ControllerDecision.Reject(rejection.get());
        }
        if (!state(commit, image).remoteLog().isEmpty()) {
            return ControllerDecision.reject(
                    Code.INVALID_CONFIG,
                    "the partition already has uploaded records; restore into a new topic");
        }

        var records = new ArrayList<MetadataRecord>();
        records.add(record(commit));
        records.add(nextLeaderEpoch(commit, image));

        return ControllerDecision.accept(records, new CommandResult.Done());
    }

    private static boolean isApplied(RemoteLogCommit commit, ClusterImage image) {
        return image.topics()
                .partition(commit.partition())
                .filter(state -> state.remoteLog().equals(commit.next()))
                .isPresent();
    }

    private static Optional<CommandRejection> validate(RemoteLogCommit commit, ClusterImage image) {
        if (image.topics().partition(commit.partition()).isEmpty()) {
            return reject(Code.UNKNOWN_PARTITION, "there is no partition " + commit.partition());
        }
        if (!TopicTieringConfig.isEnabled(image.configs(), commit.partition().topicId())) {
            return reject(
                    Code.INVALID_CONFIG, "the topic does not have remote.storage.enable=true");
        }
        var state = state(commit, image);
        var current = state.remoteLog();
        var next = commit.next();
        if (state.leaderEpoch() != commit.leaderEpoch()) {
            return reject(
                    Code.FENCED_LEADER_EPOCH,
                    "the leader epoch is " + state.leaderEpoch() + ", not " + commit.leaderEpoch());
        }
        if (current.version() != commit.expectedVersion()) {
            return reject(
                    Code.STALE_PARTITION_EPOCH,
                    "the remote log has version %d, not %d"
                            .formatted(current.version(), commit.expectedVersion()));
        }
        if (!current.isEmpty() && !next.isEmpty() && next.endOffset() < current.endOffset()) {
            return reject(
                    Code.STALE_PARTITION_EPOCH,
                    "the end of the remote log cannot decrease from %d to %d"
                            .formatted(current.endOffset(), next.endOffset()));
        }
        if (next.version() > MAX_FOREIGN_NUMBER
                || next.endOffset() > MAX_FOREIGN_NUMBER
                || next.lastLeaderEpoch() > Math.max(state.leaderEpoch(), MAX_FOREIGN_EPOCH)) {
            return reject(
                    Code.LIMIT_EXCEEDED,
                    "the version, end offset or leader epoch is too high: " + next);
        }
        return Optional.empty();
    }

    private static Optional<CommandRejection> validateLeader(int nodeId, PartitionState state) {
        return state.isLedBy(nodeId)
                ? Optional.empty()
                : reject(Code.FENCED_LEADER_EPOCH, "node " + nodeId + " is not the leader");
    }

    /// A new epoch makes the leader compare its log with the remote one. It exceeds the remote
    /// epochs, because Kafka's consumers discard metadata whose leader epoch is below that of a
    /// record they read.
    private static PartitionChanged nextLeaderEpoch(RemoteLogCommit commit, ClusterImage image) {
        var state = state(commit, image);
        int lastEpoch = Math.max(state.leaderEpoch(), commit.next().lastLeaderEpoch());
        return PartitionChanged.to(
                commit.partition().topicId(),
                commit.partition().partition(),
                state.toBuilder()
                        .leaderEpoch(lastEpoch + 1)
                        .partitionEpoch(state.partitionEpoch() + 1)
                        .build());
    }

    private static ControllerDecision change(
            List<RemoteLogTombstone> tombstones,
            ClusterImage image,
            Function<RemoteLogTombstone, MetadataRecord> change) {
        var current = image.topics().tombstones();
        return ControllerDecision.accept(
                tombstones.stream()
                        .filter(each -> each.equals(current.get(each.topicId())))
                        .map(change)
                        .toList(),
                new CommandResult.Done());
    }

    private static RemoteLogChanged record(RemoteLogCommit commit) {
        return new RemoteLogChanged(
                commit.partition().topicId(), commit.partition().partition(), commit.next());
    }

    private static PartitionState state(RemoteLogCommit commit, ClusterImage image) {
        return image.topics().partition(commit.partition()).orElseThrow();
    }

    private static Optional<CommandRejection> reject(Code code, String message) {
        return Optional.of(new CommandRejection(code, message));
    }
}
