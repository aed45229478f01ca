// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.List;

/// Injected bugs in the router and its `LeaderRetryPolicy`, which [LeaderSearchSimulation] must
/// detect.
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
                                    + " {"),
                    inRouting(
                                    "a late response to a request is accepted",
                                    "STALE",
                                    "RoutedCall",
                                    "if (!attempt.isCurrent()) {",
                                    "if (!attempt.isCurrent() && failure != null) {")
                            .withLikelySeed(24),
                    inRouting(
                            "a late rejection ends the current attempt of a stream",
                            "STALE",
                            "Route",
                            "if (!isCurrent()) {",
                            "if (isClosed) {"),
                    inRouting(
                            "a request is retried after its response was lost",
                            "TWICE",
                            "RoutedCall",
                            "e.isSent() && retry == Retry.IF_NOT_APPLIED",
                            "e.isSent() && retry == null"),
                    inRouting(
                            "a request is retried although a hung node may apply it",
                            "TWICE",
                            "RoutedCall",
                            "if (retry == Retry.IF_NOT_APPLIED) {",
                            "if (retry == null) {"),
                    inRouting(
                            "a request that was never sent has an unknown outcome",
                            "EARLY",
                            "RoutedCall",
                            "e.isSent() && retry == Retry.IF_NOT_APPLIED",
                            "retry == Retry.IF_NOT_APPLIED"),
                    inRouting(
                            "the leader is not checked while another node has the request",
                            "SLOW",
                            "Route",
                            "pollIn(attempt.isLocal() ? null : router.remote);",
                            "pollIn(null);"),
                    inRouting(
                            "a forwarded request is forwarded again",
                            "LOOP",
                            "Route",
                            "if (caller.isForwarded()) {",
                            "if (isClosed) {"),
                    inRouting(
                            "a forwarded request is retried after a rejection",
                            "LOOP",
                            "Route",
                            "isLocalOnly || !LeaderErrors",
                            "!LeaderErrors"));

    private static Mutation mutation(
            String name, String invariants, String original, String replacement) {
        return inRouting(name, invariants, "core/LeaderRetryPolicy", original, replacement);
    }

    private static Mutation inRouting(
            String name, String invariants, String type, String original, String replacement) {
        var file =
                "broker-services/src/main/java/dev/weir/broker/cluster/routing/" + type + ".java";
        return new Mutation(name, invariants, file, original, replacement);
    }

    private LeaderSearchMutations() {}
}
