// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// A planned or committed change of the metadata quorum's voters. All lists of node ids are
/// ascending.
///
/// @param previousVoters the voters before the call
/// @param steps all steps from the previous voters to the requested ones; empty if they are the
///   same
/// @param completedSteps how many of the steps the call has committed
/// @param warnings one sentence for each drawback of the requested voters, such as an even number
public record VoterChange(
        List<Integer> previousVoters, List<Step> steps, int completedSteps, List<String> warnings) {
    /// Copies the lists.
    public VoterChange {
        previousVoters = List.copyOf(previousVoters);
        steps = List.copyOf(steps);
        warnings = List.copyOf(warnings);
    }

    /// One change of the Raft configuration. A node whose metadata directory is replaced is both
    /// added and removed.
    ///
    /// @param voters the voters after the step
    /// @param added the nodes that join the quorum
    /// @param removed the nodes that leave the quorum
    public record Step(List<Integer> voters, List<Integer> added, List<Integer> removed) {}

    static VoterChange of(dev.weir.api.v1.VoterChange message) {
        return new VoterChange(
                message.getPreviousVotersList(),
                message.getStepsList().stream()
                        .map(
                                step ->
                                        new Step(
                                                step.getVotersList(),
                                                step.getAddedList(),
                                                step.getRemovedList()))
                        .toList(),
                message.getCompletedSteps(),
                message.getWarningsList());
    }
}
