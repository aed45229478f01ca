// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.model;

import dev.weir.broker.operations.diagnostics.explain.core.Finding;
import dev.weir.broker.service.admin.loss.core.UncleanElectionPreview;
import dev.weir.metadata.record.PartitionState;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.status.ReplicaProgress;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A diagnostic report for operators about a partition, or about the record at a requested offset
/// of that partition.
///
/// @param findings the conclusions of the diagnosis, most important first
/// @param state the partition's metadata; it lacks the replicas' directories and the internal
///   epochs if the explanation was received from another node
/// @param leaderAddress the leader's client address; empty if there is no leader
/// @param log the leader's offsets and its view of the replicas; empty if the leader is unavailable
/// @param content what the log contains at the requested offset; empty unless a record batch is
///   stored there
/// @param nodeId the node that made the diagnosis
/// @param metadataOffset the offset up to which that node had applied the metadata log
/// @param uncleanElection a preview of an unclean election, which shows where each replica's log
///   ends; present if the partition has no leader
public record PartitionExplanation(
        List<Finding> findings,
        int partition,
        PartitionState state,
        String leaderAddress,
        Optional<LeaderLog> log,
        Optional<OffsetInspection> content,
        int nodeId,
        long metadataOffset,
        Optional<UncleanElectionPreview> uncleanElection) {

    /// Returns a copy with the log ends of an offline partition.
    public PartitionExplanation with(UncleanElectionPreview preview) {
        return new PartitionExplanation(
                findings,
                partition,
                state,
                leaderAddress,
                log,
                content,
                nodeId,
                metadataOffset,
                Optional.of(preview));
    }

    /// Returns a copy that has `first` before its own findings.
    public PartitionExplanation startingWith(List<Finding> first) {
        return new PartitionExplanation(
                Stream.concat(first.stream(), findings.stream()).toList(),
                partition,
                state,
                leaderAddress,
                log,
                content,
                nodeId,
                metadataOffset,
                uncleanElection);
    }

    /// The leader's offsets, and its view of the replicas.
    public record LeaderLog(
            long startOffset, long highWatermark, long endOffset, List<ReplicaProgress> replicas) {}
}
