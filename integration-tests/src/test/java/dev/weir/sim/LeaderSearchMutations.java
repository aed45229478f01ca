// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.List;

/// Injected bugs in `LeaderRetryPolicy`, which [LeaderSearchSimulation] must detect.
final class LeaderSearchMutations {

    static final List<Mutation> QUICK =
            List.of(
                    mutation(
                            "a leader of an older epoch is used",
                            "PAST",
                            "known.epoch() >= minEpoch",
                            "known.epoch() >= 0"),
                    mutation(
                            "the old leader's backoff delays the request to a new leader",
                            "SLOW",
                            "if (current != null && isNew(current)) {",
                            "if (current != null && isNew(current) && nowMs >= notBeforeMs) {"),
                    mutation(
                            "the same leader is retried without a backoff",
                            "BUSY",
                            "notBeforeMs = nowMs + backoffMs;",
                            "notBeforeMs = nowMs;"),
                    mutation(
                            "a hung node is never abandoned",
                            "SLOW",
                            "if (current != null && isNew(current)) {",
                            "if (current != null && !isInFlight && isNew(current)) {"),
                    mutation(
                            "a request never times out",
                            "LATE",
                            "if (nowMs - sinceMs >= waitMs) {",
                            "if (nowMs - sinceMs < 0) {"),
                    mutation(
                            "a stream times out too early after a leader change",
                            "EARLY",
                            "if (isServed || nowMs",
                            "if (nowMs"),
                    mutation(
                            "a waiting request times out too early after a leader change",
                            "EARLY",
                            "if (isServed || nowMs - sentAtMs >= CONNECTED_THRESHOLD_MS) {",
                            "if (isServed) {"),
                    mutation(
                            "a request times out although there is a new leader",
                            "EARLY",
                            "if (current != null && isNew(current)) {",
                            "if (current != null && isNew(current) && nowMs - sinceMs < waitMs)"
                                    + " {"));

    private static Mutation mutation(
            String name, String invariants, String original, String replacement) {
        return new Mutation(
                name,
                invariants,
                "broker-services/src/main/java/dev/weir/broker/routing/core/LeaderRetryPolicy.java",
                original,
                replacement);
    }

    private LeaderSearchMutations() {}
}
