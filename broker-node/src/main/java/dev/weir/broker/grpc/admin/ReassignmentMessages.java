// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.DecommissionNodeResponse;
import dev.weir.api.v1.DecommissionStage;
import dev.weir.api.v1.ListReassignmentsResponse;
import dev.weir.api.v1.PlannedNodeUsage;
import dev.weir.api.v1.Reassignment;
import dev.weir.api.v1.ReassignmentPlan;
import dev.weir.api.v1.ReassignmentProgress;
import dev.weir.api.v1.ReassignmentState;
import dev.weir.broker.operations.diagnostics.status.wire.MeasurementCodec;
import dev.weir.broker.operations.reassignment.ReassignmentService;
import dev.weir.broker.operations.reassignment.core.DecommissionStatus;
import dev.weir.broker.operations.reassignment.core.PlacementPlan;
import dev.weir.broker.operations.reassignment.core.ReassignmentReport;

import java.util.List;

/// Converts reassignment plans and their progress to protobuf. Stateless.
final class ReassignmentMessages {
    private static final int MAX_LISTED_PARTITIONS = 1_000;

    private ReassignmentMessages() {}

    static ReassignmentPlan plan(PlacementPlan plan) {
        var message =
                ReassignmentPlan.newBuilder()
                        .setTotalPartitions(plan.partitions().size())
                        .setTotalBytes(plan.totalBytes())
                        .setMeasuredTotalBytes(MeasurementCodec.write(plan.measuredTotalBytes()))
                        .setMinDurationMs(plan.minDurationMs())
                        .addAllWarnings(plan.warnings());
        plan.maxDurationMs().ifPresent(message::setMaxDurationMs);
        for (var change : listed(plan.visiblePartitions())) {
            message.addPartitionsBuilder()
                    .setTopic(change.topic())
                    .setPartition(change.id().partition())
                    .addAllReplicas(change.replicas())
                    .addAllTargetReplicas(change.target())
                    .setCopyBytes(change.copyBytes())
                    .setMeasuredCopyBytes(MeasurementCodec.write(change.measuredCopyBytes()));
        }
        plan.nodes().forEach(node -> message.addNodes(node(node)));
        return message.build();
    }

    private static PlannedNodeUsage node(PlacementPlan.NodeChange node) {
        var message =
                PlannedNodeUsage.newBuilder()
                        .setNodeId(node.nodeId())
                        .setRack(node.rack())
                        .setReplicasBefore(node.replicasBefore())
                        .setReplicasAfter(node.replicasAfter())
                        .setLeadersBefore(node.leadersBefore())
                        .setLeadersAfter(node.leadersAfter())
                        .setIncomingBytes(node.incomingBytes())
                        .setOutgoingBytes(node.outgoingBytes());
        for (var disk : node.disks()) {
            message.addDisksBuilder()
                    .setPath(disk.path())
                    .setTotalBytes(disk.totalBytes())
                    .setUsedBytesBefore(disk.beforeBytes())
                    .setUsedBytesPeak(disk.peakBytes())
                    .setUsedBytesAfter(disk.afterBytes());
        }
        return message.build();
    }

    static ListReassignmentsResponse listing(ReassignmentService.Listing listing) {
        var message =
                ListReassignmentsResponse.newBuilder()
                        .setProgress(progress(listing.report()))
                        .setThrottleBytesPerSecond(listing.throttleBytesPerSecond())
                        .setMetadataOffset(listing.metadataOffset());
        listed(listing.report().visiblePartitions())
                .forEach(entry -> message.addReassignments(reassignment(entry)));
        for (var node : listing.nodes()) {
            message.addNodesBuilder()
                    .setNodeId(node.nodeId())
                    .setMembership(MetadataImageMessages.membership(node.membership()))
                    .setReplicas(node.replicas());
        }
        return message.build();
    }

    private static Reassignment reassignment(ReassignmentReport.Entry entry) {
        return Reassignment.newBuilder()
                .setTopic(entry.topic())
                .setPartition(entry.id().partition())
                .addAllOriginalReplicas(entry.original())
                .addAllTargetReplicas(entry.target())
                .setState(
                        switch (entry.state()) {
                            case COPYING -> ReassignmentState.REASSIGNMENT_STATE_COPYING;
                            case BLOCKED -> ReassignmentState.REASSIGNMENT_STATE_BLOCKED;
                            case QUEUED -> ReassignmentState.REASSIGNMENT_STATE_QUEUED;
                        })
                .setTotalBytes(entry.totalBytes())
                .setCopiedBytes(entry.copiedBytes())
                .setMeasuredTotalBytes(MeasurementCodec.write(entry.measuredTotalBytes()))
                .setMeasuredCopiedBytes(MeasurementCodec.write(entry.measuredCopiedBytes()))
                .setWaitingFor(entry.waitingFor())
                .build();
    }

    private static ReassignmentProgress progress(ReassignmentReport report) {
        var message =
                ReassignmentProgress.newBuilder()
                        .setTotalPartitions(report.partitions().size())
                        .setTotalBytes(report.totalBytes())
                        .setCopiedBytes(report.copiedBytes())
                        .setMeasuredTotalBytes(MeasurementCodec.write(report.measuredTotalBytes()))
                        .setMeasuredCopiedBytes(
                                MeasurementCodec.write(report.measuredCopiedBytes()));
        report.remainingMs().ifPresent(message::setRemainingMs);
        return message.build();
    }

    static DecommissionNodeResponse decommission(DecommissionStatus status) {
        return DecommissionNodeResponse.newBuilder()
                .setStage(
                        switch (status.stage()) {
                            case NOT_STARTED -> DecommissionStage.DECOMMISSION_STAGE_NOT_STARTED;
                            case REASSIGNING -> DecommissionStage.DECOMMISSION_STAGE_REASSIGNING;
                            case CHANGING_VOTERS ->
                                    DecommissionStage.DECOMMISSION_STAGE_CHANGING_VOTERS;
                            case COMPLETE -> DecommissionStage.DECOMMISSION_STAGE_COMPLETE;
                        })
                .setPlan(plan(status.plan()))
                .setProgress(progress(status.progress()))
                .setRemainingLeaderships(status.remainingLeaderships())
                .setRemainingReplicas(status.remainingReplicas())
                .addAllTargetVoters(status.targetVoters())
                .setWaitingFor(status.waitingFor())
                .setBlocked(status.isBlocked())
                .setMetadataOffset(status.metadataOffset())
                .build();
    }

    private static <T> List<T> listed(List<T> partitions) {
        return partitions.subList(0, Math.min(partitions.size(), MAX_LISTED_PARTITIONS));
    }
}
