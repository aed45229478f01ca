// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inClassic;

import java.util.List;

/// Rules of classic groups of which the simulator must see that they are missing.
final class ClassicGroupMutations {

    /// Seen within a few seeds: part of every build.
    static final List<Mutation> QUICK =
            List.of(
                    inClassic(
                            "a commit of an old generation counts",
                            "K",
                            "ClassicGroup",
                            "identity.generation() == rebalance.generation().number()",
                            "identity.generation() >= 0"),
                    inClassic(
                            "members get their parts before they are written down",
                            "M",
                            "ClassicRebalance",
                            "        state = ClassicGroupState.STABLE;\n        persist(output);",
                            "        state = ClassicGroupState.STABLE;"),
                    inClassic(
                            "a generation that was written down in part is one",
                            "L K",
                            "ClassicRebalance",
                            "} else if (isComplete) {",
                            "} else if (isComplete || !sessions.isEmpty()) {"));

    private ClassicGroupMutations() {}
}
