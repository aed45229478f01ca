// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.wire;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.CoordinatedGroup;
import dev.weir.api.internal.v1.Diagnostics;
import dev.weir.api.internal.v1.GroupPosition;
import dev.weir.api.internal.v1.LeaderPartition;
import dev.weir.api.internal.v1.ListTimestampsRequest;
import dev.weir.api.internal.v1.ListTimestampsResponse;
import dev.weir.api.internal.v1.NodeStatusServiceGrpc;
import dev.weir.api.internal.v1.ReportRequest;
import dev.weir.api.internal.v1.ReportResponse;
import dev.weir.api.v1.DirectoryDescription;
import dev.weir.api.v1.TrafficSample;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ControllerView;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.FailingRequests;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Listener;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ReplicaFault;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.UnreachablePeer;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Voter;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.GroupReport;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.LedPartition;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport.ProcessInfo;
import dev.weir.broker.operations.diagnostics.status.core.ShareProgress;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.SkippedRange;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.wire.GroupDescriptionMessages;
import dev.weir.broker.service.group.wire.GroupOffsetMessages;
import dev.weir.common.TopicIdPartition;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/// Calls `NodeStatusService` on other nodes, and encodes and decodes its protobuf messages. This
/// internal gRPC service returns a node's status report, answers pings and looks up the timestamps
/// of records. Calls fail as described for [PeerClient#call].
public final class NodeStatusCodec {

    private NodeStatusCodec() {}

    /// Requests another node's status report.
    ///
    /// @param maxGroupBytes see [NodeReport#withGroupsWithin]
    public static CompletableFuture<NodeReport> callReport(
            PeerClient peers, int nodeId, RequestContext caller, long maxGroupBytes) {
        var request = ReportRequest.newBuilder().setMaxGroupBytes(maxGroupBytes).build();
        var method = NodeStatusServiceGrpc.getReportMethod();
        return peers.call(nodeId, caller, method, request, NodeStatusCodec::read);
    }

    /// Requests the timestamps of records in partitions that another node leads.
    ///
    /// @return epoch milliseconds in the order of `positions`; 0 if unknown
    public static CompletableFuture<List<Long>> callTimestamps(
            PeerClient peers, int nodeId, RequestContext caller, List<RecordPosition> positions) {
        var request = ListTimestampsRequest.newBuilder();
        for (var position : positions) {
            request.addLocationsBuilder()
                    .setTopicId(TopicRefs.bytes(position.partition().topicId()))
                    .setPartition(position.partition().partition())
                    .setOffset(position.offset());
        }
        var method = NodeStatusServiceGrpc.getListTimestampsMethod();
        return peers.call(
                nodeId,
                caller,
                method,
                request.build(),
                ListTimestampsResponse::getTimestampsMsList);
    }

    /// Returns the first [ClusterStatus#MAX_POSITIONS] positions of a request.
    public static List<RecordPosition> positions(ListTimestampsRequest request) {
        return request.getLocationsList().stream()
                .limit(ClusterStatus.MAX_POSITIONS)
                .map(
                        each ->
                                new RecordPosition(
                                        id(each.getTopicId(), each.getPartition()),
                                        each.getOffset()))
                .toList();
    }

    private static TopicIdPartition id(ByteString topicId, int partition) {
        return new TopicIdPartition(TopicRefs.id(topicId), partition);
    }

    public static ReportResponse write(NodeReport report) {
        var process = report.process();
        var message =
                ReportResponse.newBuilder()
                        .setNodeId(report.nodeId())
                        .setIncomplete(!report.isComplete())
                        .setOmittedGroups(report.omittedGroups())
                        .setDiagnostics(write(report.diagnostics()))
                        .setVersion(process.version())
                        .setStartedMs(process.startedMs())
                        .setClockWarning(process.clockWarning())
                        .setGcOverloaded(process.isGcOverloaded())
                        .setIncarnation(TopicRefs.bytes(process.incarnation()));
        process.directories().forEach(each -> message.addDirectories(directory(each)));
        process.traffic().forEach(each -> message.addTraffic(traffic(each)));
        process.resources().forEach(each -> message.addResources(ResourceUsageCodec.write(each)));
        process.limits().forEach(each -> message.addLimits(LimitUsageCodec.write(each)));
        for (var led : report.partitions()) {
            var partition =
                    LeaderPartition.newBuilder()
                            .setTopicId(TopicRefs.bytes(led.id().topicId()))
                            .setPartition(led.id().partition())
                            .setSizeBytes(led.sizeBytes())
                            .setBytesPerSecond(led.bytesPerSecond())
                            .setStartOffset(led.startOffset())
                            .setEndOffset(led.endOffset())
                            .setLastStableOffset(led.lastStableOffset())
                            .setCorrupt(led.isCorrupt());
            led.lastWriteMs().ifPresent(partition::setLastWriteMs);
            message.addPartitions(partition);
        }
        report.groups().forEach(group -> message.addGroups(group(group)));
        return message.build();
    }

    public static DirectoryDescription directory(Directory directory) {
        return DirectoryDescription.newBuilder()
                .setPath(directory.path())
                .setTotalBytes(directory.totalBytes())
                .setFreeBytes(directory.freeBytes())
                .build();
    }

    public static TrafficSample traffic(NodeReport.TrafficSample sample) {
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
        group.share()
                .ifPresent(
                        share ->
                                message.setShare(true)
                                        .addAllShareProblemCodes(share.problemCodes()));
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
                if (!committed.skipped().equals(SkippedRange.NONE)) {
                    position.setSkipped(GroupOffsetMessages.toMessage(committed.skipped()));
                }
            }
            var progress = group.share().map(share -> share.positions().get(id)).orElse(null);
            if (progress != null) {
                position.setNextOffset(progress.nextOffset())
                        .setUnfinishedRecords(progress.unfinishedRecords())
                        .setDiscardedRecords(progress.discardedRecords());
                if (progress.failing().count() > 0) {
                    position.setFailingRecords(progress.failing().count())
                            .setFirstFailingOffset(progress.failing().firstOffset());
                }
            }
            message.addPositions(position);
        }
        return message.build();
    }

    private static NodeReport read(ReportResponse message) {
        return new NodeReport(
                message.getNodeId(),
                new ProcessInfo(
                        message.getVersion(),
                        TopicRefs.id(message.getIncarnation()),
                        message.getStartedMs(),
                        message.getClockWarning(),
                        message.getGcOverloaded(),
                        message.getDirectoriesList().stream().map(NodeStatusCodec::read).toList(),
                        message.getTrafficList().stream().map(NodeStatusCodec::read).toList(),
                        message.getResourcesList().stream().map(ResourceUsageCodec::read).toList(),
                        message.getLimitsList().stream().map(LimitUsageCodec::read).toList()),
                read(message.getDiagnostics()),
                message.getPartitionsList().stream().map(NodeStatusCodec::partition).toList(),
                message.getGroupsList().stream().map(NodeStatusCodec::group).toList(),
                !message.getIncomplete(),
                message.getOmittedGroups());
    }

    private static Directory read(DirectoryDescription message) {
        return new Directory(message.getPath(), message.getTotalBytes(), message.getFreeBytes());
    }

    private static NodeReport.TrafficSample read(TrafficSample message) {
        return new NodeReport.TrafficSample(
                message.getEndMs(), message.getWrittenBytes(), message.getReadBytes());
    }

    private static LedPartition partition(LeaderPartition message) {
        return new LedPartition(
                id(message.getTopicId(), message.getPartition()),
                message.getSizeBytes(),
                message.getBytesPerSecond(),
                message.hasLastWriteMs()
                        ? OptionalLong.of(message.getLastWriteMs())
                        : OptionalLong.empty(),
                message.getStartOffset(),
                message.getEndOffset(),
                message.getLastStableOffset(),
                message.getCorrupt());
    }

    private static GroupReport group(CoordinatedGroup message) {
        var offsets = new HashMap<TopicIdPartition, CommittedOffset>();
        var owners = new HashMap<TopicIdPartition, String>();
        var subscribed = new TreeSet<TopicIdPartition>();
        for (var position : message.getPositionsList()) {
            var id = id(position.getTopicId(), position.getPartition());
            if (position.hasCommittedOffset()) {
                offsets.put(
                        id,
                        new CommittedOffset(
                                position.getCommittedOffset(),
                                OptionalInt.empty(),
                                "",
                                position.getCommittedAtMs(),
                                GroupOffsetMessages.fromMessage(position.getSkipped())));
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
                message.getIdleSinceMs(),
                message.getShare() ? Optional.of(shareProgress(message)) : Optional.empty());
    }

    private static ShareProgress shareProgress(CoordinatedGroup message) {
        var positions = new HashMap<TopicIdPartition, ShareProgress.Position>();
        for (var each : message.getPositionsList()) {
            if (each.hasNextOffset()) {
                positions.put(
                        id(each.getTopicId(), each.getPartition()),
                        new ShareProgress.Position(
                                each.getNextOffset(),
                                each.getUnfinishedRecords(),
                                each.getFailingRecords() == 0
                                        ? ShareGroupSnapshot.Failing.NONE
                                        : new ShareGroupSnapshot.Failing(
                                                each.getFailingRecords(),
                                                each.getFirstFailingOffset()),
                                each.getDiscardedRecords()));
            }
        }
        return new ShareProgress(positions, message.getShareProblemCodesList());
    }

    private static Diagnostics write(NodeDiagnostics diagnostics) {
        var message =
                Diagnostics.newBuilder()
                        .setOldestWorkMs(diagnostics.oldestWorkMs())
                        .setMetadataLagMs(diagnostics.metadataLagMs());
        diagnostics.controller().ifPresent(view -> message.setController(write(view)));
        for (var fault : diagnostics.replicaFaults()) {
            message.addReplicaFaultsBuilder()
                    .setKind(fault.kind().name())
                    .setCount(fault.count())
                    .setTopicId(TopicRefs.bytes(fault.example().topicId()))
                    .setPartition(fault.example().partition())
                    .setDurationMs(fault.durationMs());
        }
        for (var failing : diagnostics.failingRequests()) {
            message.addFailingRequestsBuilder()
                    .setReason(failing.reason())
                    .setDurationMs(failing.durationMs());
        }
        for (var peer : diagnostics.unreachable()) {
            message.addUnreachableBuilder()
                    .setNodeId(peer.nodeId())
                    .setClientAddress(peer.listener() == Listener.CLIENT)
                    .setDurationMs(peer.durationMs());
        }
        for (var problem : diagnostics.problems()) {
            message.addProblemsBuilder()
                    .setCode(problem.code().name())
                    .setBroken(problem.severity() == Severity.BROKEN)
                    .setMessage(problem.message())
                    .setRemedy(problem.remedy());
        }
        return message.build();
    }

    private static Diagnostics.Controller write(ControllerView view) {
        var message =
                Diagnostics.Controller.newBuilder()
                        .setTerm(view.term())
                        .setMetadataOffset(view.metadataOffset());
        for (var voter : view.voters()) {
            var added =
                    message.addVotersBuilder()
                            .setNodeId(voter.nodeId())
                            .setAddress(voter.address());
            voter.contactAgeMs().ifPresent(added::setContactAgeMs);
        }
        return message.build();
    }

    private static NodeDiagnostics read(Diagnostics message) {
        return new NodeDiagnostics(
                message.hasController()
                        ? Optional.of(controller(message.getController()))
                        : Optional.empty(),
                message.getOldestWorkMs(),
                message.getMetadataLagMs(),
                message.getReplicaFaultsList().stream().flatMap(NodeStatusCodec::fault).toList(),
                message.getFailingRequestsList().stream()
                        .map(each -> new FailingRequests(each.getReason(), each.getDurationMs()))
                        .toList(),
                message.getUnreachableList().stream().map(NodeStatusCodec::peer).toList(),
                message.getProblemsList().stream().map(NodeStatusCodec::problem).toList());
    }

    private static ControllerView controller(Diagnostics.Controller message) {
        return new ControllerView(
                message.getTerm(),
                message.getMetadataOffset(),
                message.getVotersList().stream().map(NodeStatusCodec::voter).toList());
    }

    private static Voter voter(Diagnostics.Voter message) {
        return new Voter(
                message.getNodeId(),
                message.getAddress(),
                message.hasContactAgeMs()
                        ? OptionalLong.of(message.getContactAgeMs())
                        : OptionalLong.empty());
    }

    private static Stream<ReplicaFault> fault(Diagnostics.ReplicaFault message) {
        var example = id(message.getTopicId(), message.getPartition());
        return Arrays.stream(ReplicaFault.Kind.values())
                .filter(kind -> kind.name().equals(message.getKind()))
                .map(
                        kind ->
                                new ReplicaFault(
                                        kind,
                                        message.getCount(),
                                        example,
                                        message.getDurationMs()));
    }

    private static UnreachablePeer peer(Diagnostics.UnreachablePeer message) {
        return new UnreachablePeer(
                message.getNodeId(),
                message.getClientAddress() ? Listener.CLIENT : Listener.INTERNAL,
                message.getDurationMs());
    }

    private static NodeProblem problem(Diagnostics.Problem message) {
        return new NodeProblem(
                HealthCode.parse(message.getCode()),
                message.getBroken() ? Severity.BROKEN : Severity.DEGRADED,
                message.getMessage(),
                message.getRemedy());
    }
}
