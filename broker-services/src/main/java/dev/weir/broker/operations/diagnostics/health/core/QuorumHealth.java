// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.ControllerView;
import dev.weir.broker.operations.diagnostics.status.core.NodeDiagnostics.Voter;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The health of the metadata quorum as reported by the active controller: which voters are
/// unavailable, and how many more can fail. Immutable.
///
/// @param metadataOffset the offset of the controller's metadata image
/// @param voters all configured voters
/// @param unavailable the voters that are not in contact with the controller
public record QuorumHealth(
        int controllerId, long metadataOffset, List<Voter> voters, List<Voter> unavailable) {

    /// The time without contact after which a voter is unavailable. Voters normally respond several
    /// times a second.
    private static final long CONTACT_TIMEOUT_MS = 4_000;

    /// Returns the view of the responding controller with the highest term, unless it has lost
    /// contact with the majority and may have been replaced.
    public static Optional<QuorumHealth> of(ClusterStatus status, ClusterImage image) {
        return status.nodes().values().stream()
                .filter(node -> node.diagnostics().controller().isPresent())
                .max(Comparator.comparingLong(node -> view(node).term()))
                .map(node -> of(node.nodeId(), view(node), status, image))
                .filter(quorum -> quorum.spareVoters() >= 0);
    }

    private static ControllerView view(NodeReport controller) {
        return controller.diagnostics().controller().orElseThrow();
    }

    private static QuorumHealth of(
            int controllerId, ControllerView view, ClusterStatus status, ClusterImage image) {
        var unavailable =
                view.voters().stream()
                        .filter(
                                voter ->
                                        voter.contactAgeMs().orElse(Long.MAX_VALUE)
                                                        >= CONTACT_TIMEOUT_MS
                                                || isDown(voter.nodeId(), status, image))
                        .toList();
        return new QuorumHealth(controllerId, view.metadataOffset(), view.voters(), unavailable);
    }

    /// Detects a node that has just stopped, before its contact times out.
    private static boolean isDown(int nodeId, ClusterStatus status, ClusterImage image) {
        return !status.nodes().containsKey(nodeId)
                && image.brokers().broker(nodeId).filter(BrokerState::isFenced).isPresent();
    }

    /// Returns how many more voters can fail before the quorum loses its majority.
    public int spareVoters() {
        return availableVoters() - (voters.size() / 2 + 1);
    }

    int availableVoters() {
        return voters.size() - unavailable.size();
    }

    boolean isAvailableVoter(int nodeId) {
        return voters.stream()
                .anyMatch(voter -> voter.nodeId() == nodeId && !unavailable.contains(voter));
    }

    /// Describes in one sentence how many more voters can fail.
    String marginText() {
        return "%d of %d voters are available, so %s."
                .formatted(
                        availableVoters(),
                        voters.size(),
                        spareVoters() == 0
                                ? "the cluster loses its controller if another voter stops"
                                : spareVoters() + " more may fail");
    }
}
