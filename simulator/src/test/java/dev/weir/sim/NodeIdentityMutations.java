// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inController;

import java.util.List;

/// Injected bugs in the detection of duplicate node IDs and addresses, which [DuplicateNodePhase]
/// must detect.
final class NodeIdentityMutations {

    private static final String GUARD = "DuplicateRegistrationGuard";

    static final List<Mutation> QUICK =
            List.of(
                    inController(
                            "a node ID in use is not treated as a conflict",
                            "U",
                            GUARD,
                            "return holder.nodeId() == command.nodeId()\n",
                            "return holder.nodeId() < 0\n"),
                    inController(
                            "a client address in use is not treated as a conflict",
                            "U",
                            GUARD,
                            "|| uses(holder, command.clientEndpoint())",
                            ""),
                    inController(
                            "an internal address in use is not treated as a conflict",
                            "U",
                            GUARD,
                            "|| uses(holder, command.internalEndpoint())",
                            ""),
                    inController(
                                    "a node without a session is replaced at once",
                                    "U",
                                    GUARD,
                                    "if (isEndpointReleased || elapsedMs",
                                    "if (elapsedMs >= 0 || elapsedMs")
                            .withLikelySeed(5),
                    inController(
                                    "a session does not protect a node that cannot be probed",
                                    "U",
                                    GUARD,
                                    "if (liveness.hasSession) {",
                                    "if (elapsedMs < 0) {")
                            .withLikelySeed(11),
                    inController(
                                    "a duplicate of a node that cannot be probed waits forever",
                                    "H",
                                    GUARD,
                                    "return overlapMs >= takeoverDelayMs ?",
                                    "return overlapMs < 0 ?")
                            .withLikelySeed(11),
                    inController(
                                    "the session of a dead process rejects its restart",
                                    "U",
                                    GUARD,
                                    "return overlapMs >= takeoverDelayMs ?",
                                    "return elapsedMs >= 0 ?")
                            .withLikelySeed(37),
                    inController(
                            "any process at the address counts as the registered one",
                            "U",
                            GUARD,
                            "occupant.equals(new IdentityProbeResult.Broker(holder.incarnation()))",
                            "occupant instanceof IdentityProbeResult.Broker"),
                    inController(
                                    "a restart waits for the takeover delay",
                                    "H",
                                    GUARD,
                                    "!(occupant instanceof IdentityProbeResult.Unknown)",
                                    "occupant instanceof IdentityProbeResult.None")
                            .withLikelySeed(80),
                    inController(
                            "a machine that vanished is never replaced",
                            "H",
                            GUARD,
                            "|| elapsedMs - liveness.sinceMs >= takeoverDelayMs",
                            ""),
                    new Mutation(
                            "a rejected duplicate is restarted until the original is down",
                            "U",
                            "broker-services/src/main/java/dev/weir/broker/cluster/lifecycle/core/BrokerLifecycle.java",
                            "new LifecycleEffect.RejectedAsDuplicate(",
                            "new Terminate("));

    private NodeIdentityMutations() {}
}
