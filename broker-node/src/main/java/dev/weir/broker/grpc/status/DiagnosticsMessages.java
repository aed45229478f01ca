// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.status;

import dev.weir.api.internal.v1.Diagnostics;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.problem.core.HealthCode;
import dev.weir.broker.problem.core.NodeProblem;
import dev.weir.broker.problem.core.Severity;
import dev.weir.broker.status.core.NodeDiagnostics;
import dev.weir.broker.status.core.NodeDiagnostics.ControllerView;
import dev.weir.broker.status.core.NodeDiagnostics.FailingRequests;
import dev.weir.broker.status.core.NodeDiagnostics.Listener;
import dev.weir.broker.status.core.NodeDiagnostics.ReplicaFault;
import dev.weir.broker.status.core.NodeDiagnostics.UnreachablePeer;
import dev.weir.broker.status.core.NodeDiagnostics.Voter;
import dev.weir.common.TopicIdPartition;

import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// Converts the [NodeDiagnostics] in a node's status report to and from their protobuf message.
final class DiagnosticsMessages {

    private DiagnosticsMessages() {}

    static Diagnostics write(NodeDiagnostics diagnostics) {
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

    static NodeDiagnostics read(Diagnostics message) {
        return new NodeDiagnostics(
                message.hasController()
                        ? Optional.of(controller(message.getController()))
                        : Optional.empty(),
                message.getOldestWorkMs(),
                message.getMetadataLagMs(),
                message.getReplicaFaultsList().stream()
                        .flatMap(DiagnosticsMessages::fault)
                        .toList(),
                message.getFailingRequestsList().stream()
                        .map(each -> new FailingRequests(each.getReason(), each.getDurationMs()))
                        .toList(),
                message.getUnreachableList().stream().map(DiagnosticsMessages::peer).toList(),
                message.getProblemsList().stream().map(DiagnosticsMessages::problem).toList());
    }

    private static ControllerView controller(Diagnostics.Controller message) {
        return new ControllerView(
                message.getTerm(),
                message.getMetadataOffset(),
                message.getVotersList().stream().map(DiagnosticsMessages::voter).toList());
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
        var example =
                new TopicIdPartition(TopicRefs.id(message.getTopicId()), message.getPartition());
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
