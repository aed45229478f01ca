// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;

/// A planned or committed change of the metadata quorum's voters. All lists of node ids are
/// ascending.
public sealed interface VoterChange permits Results.VoterChangeImpl {

    /// Returns the voters before the call.
    List<Integer> previousVoters();

    /// Returns all steps from the previous voters to the requested ones; empty if they are the
    /// same.
    List<Step> steps();

    /// Returns how many of the steps the call has committed.
    int completedSteps();

    /// Returns one sentence for each drawback of the requested voters, such as an even number.
    List<String> warnings();

    /// One change of the Raft configuration. A node whose metadata directory is replaced is both
    /// added and removed.
    sealed interface Step permits Results.StepImpl {

        /// Returns the voters after the step.
        List<Integer> voters();

        /// Returns the nodes that join the quorum.
        List<Integer> added();

        /// Returns the nodes that leave the quorum.
        List<Integer> removed();
    }
}
