// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import java.util.List;

/// The outcome of changing the voters of the metadata quorum.
///
/// @param previous the node ids of the voters before the change, ascending
/// @param steps the node ids of the voters after each step, ascending; empty if the quorum already
///   had the requested voters
/// @param warnings one sentence for each drawback of the requested voters
public record VoterChangeResult(
        List<Integer> previous, List<List<Integer>> steps, List<String> warnings) {
    public VoterChangeResult {
        previous = List.copyOf(previous);
        steps = List.copyOf(steps);
        warnings = List.copyOf(warnings);
    }
}
