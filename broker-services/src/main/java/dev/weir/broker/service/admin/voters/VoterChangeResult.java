// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.voters;

import dev.weir.broker.service.admin.voters.core.VoterStepPlanner;
import dev.weir.metadata.record.QuorumVoter;

import java.util.List;

/// The outcome of changing the voters of the metadata quorum.
///
/// @param previous the node ids of the voters before the change, ascending
/// @param steps all planned Raft configuration changes; empty if the quorum already had the
///   requested voters
/// @param completedSteps how many of the steps were committed
/// @param warnings one sentence for each drawback of the requested voters
public record VoterChangeResult(
        List<Integer> previous, List<Step> steps, int completedSteps, List<String> warnings) {
    public VoterChangeResult {
        previous = List.copyOf(previous);
        steps = List.copyOf(steps);
        warnings = List.copyOf(warnings);
    }

    /// One Raft configuration change, as ascending node ids. A node whose metadata directory was
    /// replaced is both added and removed.
    ///
    /// @param voters the voters after the step
    public record Step(List<Integer> voters, List<Integer> added, List<Integer> removed) {
        static Step between(List<QuorumVoter> before, List<QuorumVoter> after) {
            return new Step(
                    VoterStepPlanner.nodeIds(after),
                    missing(after, before),
                    missing(before, after));
        }

        private static List<Integer> missing(List<QuorumVoter> voters, List<QuorumVoter> others) {
            var ids = others.stream().map(QuorumVoter::directoryId).toList();
            return voters.stream()
                    .filter(voter -> !ids.contains(voter.directoryId()))
                    .map(QuorumVoter::nodeId)
                    .toList();
        }
    }
}
