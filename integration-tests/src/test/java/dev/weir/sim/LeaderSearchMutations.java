// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.List;

/// The rules of the search for a leader, each taken out.
final class LeaderSearchMutations {

    static final List<Mutation> QUICK =
            List.of(
                    mutation(
                            "an older epoch is believed",
                            "PAST",
                            "known.epoch() >= minEpoch",
                            "known.epoch() >= 0"),
                    mutation(
                            "a new leader waits until the old one's pause is over",
                            "SLOW",
                            "if (current != null && isNew(current)) {",
                            "if (current != null && isNew(current) && nowMs >= notBeforeMs) {"),
                    mutation(
                            "the same leader is asked without a pause",
                            "BUSY",
                            "notBeforeMs = nowMs + backoffMs;",
                            "notBeforeMs = nowMs;"),
                    mutation(
                            "a node that hangs is never left",
                            "SLOW",
                            "if (current != null && isNew(current)) {",
                            "if (current != null && !isInFlight && isNew(current)) {"),
                    mutation(
                            "never gives up",
                            "LATE",
                            "if (nowMs - sinceMs >= waitMs) {",
                            "if (nowMs - sinceMs < 0) {"),
                    mutation(
                            "gives up a stream too early after a change",
                            "EARLY",
                            "if (isServed || nowMs",
                            "if (nowMs"),
                    mutation(
                            "gives up a waiting question too early after a change",
                            "EARLY",
                            "if (isServed || nowMs - sentAtMs >= CONNECTED_THRESHOLD_MS) {",
                            "if (isServed) {"),
                    mutation(
                            "gives up though there is a new leader",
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
