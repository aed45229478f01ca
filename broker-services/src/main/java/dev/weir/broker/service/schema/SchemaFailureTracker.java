// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.time.Clock;

import java.util.Optional;

/// Reports in the cluster's health that this node repeatedly fails to provide a schema. Producers
/// and consumers that need the schema retry silently, so nothing else shows why they have stopped.
///
/// The problem ends some time after the last failure. A success does not end it, because only some
/// schemas may be affected. Thread-safe.
final class SchemaFailureTracker {
    static final long MIN_DURATION_MS = 10_000;
    static final long EXPIRY_MS = 30_000;

    private final Clock clock;

    @GuardedBy("this")
    private Optional<NodeProblem> latest = Optional.empty();

    @GuardedBy("this")
    private long firstMs;

    @GuardedBy("this")
    private long lastMs;

    SchemaFailureTracker(Clock clock) {
        this.clock = clock;
    }

    /// Records a failure, with the texts of a [NodeProblem].
    synchronized void onFailure(String message, String remedy) {
        long nowMs = clock.monotonicMs();
        if (latest.isEmpty() || nowMs - lastMs >= EXPIRY_MS) {
            firstMs = nowMs;
        }
        lastMs = nowMs;
        var code = HealthCode.SCHEMAS_UNAVAILABLE;
        latest = Optional.of(new NodeProblem(code, message, remedy));
    }

    synchronized Optional<NodeProblem> problem() {
        return lastMs - firstMs >= MIN_DURATION_MS && clock.monotonicMs() - lastMs < EXPIRY_MS
                ? latest
                : Optional.empty();
    }
}
