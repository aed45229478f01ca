// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.status;

import dev.weir.api.internal.v1.CoordinatedGroup;
import dev.weir.api.internal.v1.GroupPosition;
import dev.weir.api.internal.v1.RecordLocation;
import dev.weir.api.internal.v1.ReportResponse;
import dev.weir.api.v1.DirectoryDescription;
import dev.weir.api.v1.TrafficSample;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.wire.GroupDescriptionMessages;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.status.core.GroupLag.RecordPosition;
import dev.weir.broker.status.core.NodeReport;
import dev.weir.broker.status.core.NodeReport.Directory;
import dev.weir.broker.status.core.NodeReport.GroupReport;
import dev.weir.broker.status.core.NodeReport.LedPartition;
import dev.weir.broker.status.core.NodeReport.ProcessInfo;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.OptionalLong;
import java.util.TreeSet;

/// Converts a node's status report ([NodeReport]) to and from its protobuf message.
final class NodeReportMessages {

    private NodeReportMessages() {}

    static ReportResponse write(NodeReport report) {
        var process = report.process();
        var message =
                ReportResponse.newBuilder()
                        .setNodeId(report.nodeId())
                        .setIncomplete(!report.isComplete())
                        .setDiagnostics(DiagnosticsMessages.write(report.diagnostics()))
                        .setVersion(process.version())
                        .setStartedMs(process.startedMs())
                        .setClockWarning(process.clockWarning())
                        .setGcOverloaded(process.isGcOverloaded());
        process.directories().forEach(each -> message.addDirectories(directory(each)));
        process.traffic().forEach(each -> message.addTraffic(traffic(each)));
        for (var led : report.partitions()) {
            var partition =
                    dev.weir.api.internal.v1.LeaderPartition.newBuilder()
                            .setTopicId(TopicRefs.bytes(led.id().topicId()))
                            .setPartition(led.id().partition())
                            .setSizeBytes(led.sizeBytes())
                            .setBytesPerSecond(led.bytesPerSecond())
                            .setStartOffset(led.startOffset())
                            .setEndOffset(led.endOffset());
            led.lastWriteMs().ifPresent(partition::setLastWriteMs);
            message.addPartitions(partition);
        }
        report.groups().forEach(group -> message.addGroups(group(group)));
        return message.build();
    }

    static DirectoryDescription directory(Directory directory) {
        return DirectoryDescription.newBuilder()
                .setPath(directory.path())
                .setTotalBytes(directory.totalBytes())
                .setFreeBytes(directory.freeBytes())
                .build();
    }

    static TrafficSample traffic(NodeReport.TrafficSample sample) {
        return TrafficSample.newBuilder()
                .setEndMs(sample.endMs())
                .setWrittenBytes(sample.writtenBytes())
                .setReadBytes(sample.readBytes())
                .build();
    }

    private static CoordinatedGroup group(GroupReport group) {
        var message =
                CoordinatedGroup.newBuilder()
                        .setGroup(GroupDescriptionMessages.listing(group.summary()))
                        .setIdleSinceMs(group.idleSinceMs())
                        .putAllMemberLabels(group.memberLabels());
        var all = new TreeSet<>(group.subscribed());
        all.addAll(group.offsets().keySet());
        for (var id : all) {
            var position =
                    GroupPosition.newBuilder()
                            .setTopicId(TopicRefs.bytes(id.topicId()))
                            .setPartition(id.partition())
                            .setOwner(group.owners().getOrDefault(id, ""))
                            .setSubscribed(group.subscribed().contains(id));
            var committed = group.offsets().get(id);
            if (committed != null) {
                position.setCommittedOffset(committed.offset())
                        .setCommittedAtMs(committed.committedAtMs());
            }
            message.addPositions(position);
        }
        return message.build();
    }

    static NodeReport read(ReportResponse message) {
        return new NodeReport(
                message.getNodeId(),
                new ProcessInfo(
                        message.getVersion(),
                        message.getStartedMs(),
                        message.getClockWarning(),
                        message.getGcOverloaded(),
                        message.getDirectoriesList().stream()
                                .map(
                                        each ->
                                                new Directory(
                                                        each.getPath(),
                                                        each.getTotalBytes(),
                                                        each.getFreeBytes()))
                                .toList(),
                        message.getTrafficList().stream()
                                .map(
                                        each ->
                                                new NodeReport.TrafficSample(
                                                        each.getEndMs(),
                                                        each.getWrittenBytes(),
                                                        each.getReadBytes()))
                                .toList()),
                DiagnosticsMessages.read(message.getDiagnostics()),
                message.getPartitionsList().stream().map(NodeReportMessages::partition).toList(),
                message.getGroupsList().stream().map(NodeReportMessages::group).toList(),
                !message.getIncomplete());
    }

    private static LedPartition partition(dev.weir.api.internal.v1.LeaderPartition message) {
        return new LedPartition(
                new TopicIdPartition(TopicRefs.id(message.getTopicId()), message.getPartition()),
                message.getSizeBytes(),
                message.getBytesPerSecond(),
                message.hasLastWriteMs()
                        ? OptionalLong.of(message.getLastWriteMs())
                        : OptionalLong.empty(),
                message.getStartOffset(),
                message.getEndOffset());
    }

    private static GroupReport group(CoordinatedGroup message) {
        var offsets = new HashMap<TopicIdPartition, CommittedOffset>();
        var owners = new HashMap<TopicIdPartition, String>();
        var subscribed = new TreeSet<TopicIdPartition>();
        for (var position : message.getPositionsList()) {
            var id =
                    new TopicIdPartition(
                            TopicRefs.id(position.getTopicId()), position.getPartition());
            if (position.hasCommittedOffset()) {
                offsets.put(
                        id,
                        new CommittedOffset(
                                position.getCommittedOffset(), "", position.getCommittedAtMs()));
            }
            if (!position.getOwner().isEmpty()) {
                owners.put(id, position.getOwner());
            }
            if (position.getSubscribed()) {
                subscribed.add(id);
            }
        }
        return new GroupReport(
                GroupDescriptionMessages.fromMessage(message.getGroup()),
                offsets,
                owners,
                subscribed,
                message.getMemberLabelsMap(),
                message.getIdleSinceMs());
    }

    static RecordLocation write(RecordPosition position) {
        return RecordLocation.newBuilder()
                .setTopicId(TopicRefs.bytes(position.partition().topicId()))
                .setPartition(position.partition().partition())
                .setOffset(position.offset())
                .build();
    }

    static RecordPosition read(RecordLocation position) {
        return new RecordPosition(
                new TopicIdPartition(TopicRefs.id(position.getTopicId()), position.getPartition()),
                position.getOffset());
    }
}
