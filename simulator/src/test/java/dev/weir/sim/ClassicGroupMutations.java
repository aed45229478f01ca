// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inClassic;

import java.util.List;

/// Bugs that are injected into the classic group coordinator to check that the simulator detects
/// them.
final class ClassicGroupMutations {

    /// The mutations that are detected within a few seeds. They run in every build.
    static final List<Mutation> QUICK =
            List.of(
                    inClassic(
                            "accepts a commit from an old generation",
                            "K",
                            "ClassicGroup",
                            "identity.generation() == rebalance.generation().number()",
                            "identity.generation() >= 0"),
                    inClassic(
                            "sends assignments to members before persisting them",
                            "M",
                            "ClassicRebalance",
                            "        state = ClassicGroupState.STABLE;\n        persist(output);",
                            "        state = ClassicGroupState.STABLE;"),
                    inClassic(
                                    "treats a partially written generation as complete",
                                    "L K",
                                    "ClassicRebalance",
                                    "} else if (isComplete) {",
                                    "} else if (isComplete || !sessions.isEmpty()) {")
                            .withLikelySeed(410));

    private ClassicGroupMutations() {}
}
