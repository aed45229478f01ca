// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inCoordinator;

import java.util.List;

/// Injected bugs in the coordinator runtime, which [GroupSimulation] must detect.
final class CoordinatorMutations {

    /// Mutations that are detected within a few seeds. [MutationTest] runs them by default.
    static final List<Mutation> QUICK =
            List.of(
                    inCoordinator(
                            "members are notified of changes that are not yet committed",
                            "O K",
                            "ShardRuntime",
                            "inFlight = result;",
                            """
                            result.onCommitted(time).forEach(this::deliver);
                            inFlight = new CoordinatorShard.Result<>() {
                                public java.util.List<R> records() { return records; }
                                public java.util.List<F> onCommitted(CoordinatorTimestamp t) {
                                    return java.util.List.of();
                                }
                            };
                            """),
                    inCoordinator(
                            "an append counts as committed after its first batch",
                            "K M O",
                            "CoordinatorLog",
                            "appendFrom(records, from + count)",
                            "owner.onCommitted()"),
                    inCoordinator(
                            "a shard serves requests while it replays the log",
                            "K M O",
                            "CoordinatorRuntime",
                            "shard != null && shard.isActive()",
                            "shard != null && !shard.isClosed()"),
                    inCoordinator(
                            "the replay ends after the first read",
                            "M",
                            "CoordinatorLog",
                            "readFrom(data.slice().nextOffset(), end);",
                            "owner.onReplayed(lastReplayedEpoch);"),
                    inCoordinator(
                            "a shard continues after a failed append",
                            "K M O",
                            "CoordinatorLog",
                            "appendFrom(records, from)); } default ->"
                                    + " owner.onFailure(outcome.toString());",
                            "appendFrom(records, from)); } default -> owner.onCommitted();"),
                    inCoordinator(
                                    "a rejected batch is not sent again",
                                    "K M O",
                                    "CoordinatorLog",
                                    "() -> appendFrom(records, from)",
                                    "() -> appendFrom(records, from + count)")
                            .withLikelySeed(12),
                    inCoordinator(
                            "the log is reloaded while an append may still be committed",
                            "K M O",
                            "ShardRuntime",
                            "!log.isAppending() &&",
                            ""),
                    inCoordinator(
                            "a shard outlives its leader epoch if the node is elected again",
                            "L",
                            "CoordinatorRuntime",
                            "shard.leaderEpoch() != epochs.getOrDefault(id, -1)",
                            "!epochs.containsKey(id)"),
                    inCoordinator(
                            "streams are not notified when leadership is lost",
                            "L",
                            "ShardRuntime",
                            "listeners.values().forEach(listener ->"
                                    + " tryRun(listener::onNotCoordinator));",
                            ""),
                    inCoordinator(
                            "a failed shard is not reloaded",
                            "L",
                            "CoordinatorRuntime",
                            "|| shard.mayReload()",
                            ""));

    private CoordinatorMutations() {}
}
