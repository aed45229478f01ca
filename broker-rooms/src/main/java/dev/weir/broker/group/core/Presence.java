// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// What a coordinator knows of a member beside its records; a new coordinator begins without it.
final class Presence {

    static final long NEVER = Long.MAX_VALUE;
    private static final long NO_STREAM = -1;

    /// Partitions to let go of. The time for it runs from when the member is told, however long the
    /// log takes until then.
    static final class Debt {
        private final int timeoutMs;
        private long untilMs = NEVER;

        private Debt(int timeoutMs) {
            this.timeoutMs = timeoutMs;
        }

        void told(long nowMs) {
            untilMs = nowMs + timeoutMs;
        }
    }

    private final OwnershipReports reports = new OwnershipReports();
    private long stream = NO_STREAM;
    private long awayUntilMs = NEVER;
    private @Nullable Debt debt;
    private boolean isToBeTold;
    private boolean isBeating;

    /// The reports of a heartbeat member.
    OwnershipReports reports() {
        return reports;
    }

    boolean isConnected() {
        return stream != NO_STREAM;
    }

    /// Whether it is a live member, as far as can be known.
    boolean isHere() {
        return isConnected() || isBeating;
    }

    /// The member has no stream; it is here as long as it is heard of.
    void beats() {
        stream = NO_STREAM;
        awayUntilMs = NEVER;
        isBeating = true;
    }

    /// It has its answer, and may be silent for so long.
    void silentUntil(long untilMs) {
        if (isBeating) {
            awayUntilMs = untilMs;
        }
    }

    /// The member's stream; only while it is connected.
    long stream() {
        return stream;
    }

    /// A new stream, which has heard nothing yet.
    void connected(long newStream) {
        stream = newStream;
        isBeating = false;
        awayUntilMs = NEVER;
        isToBeTold = true;
    }

    /// Whether the stream has not heard its assignment yet; it has after this question.
    boolean isNewlyConnected() {
        boolean isNew = isToBeTold;
        isToBeTold = false;
        return isNew;
    }

    /// @param untilMs when it is removed
    void away(long untilMs) {
        stream = NO_STREAM;
        isBeating = false;
        awayUntilMs = untilMs;
    }

    /// The member has partitions to let go of.
    ///
    /// @return empty if it had some before: that time goes on
    Optional<Debt> owes(int timeoutMs) {
        if (debt != null) {
            return Optional.empty();
        }
        debt = new Debt(timeoutMs);
        return Optional.of(debt);
    }

    void owesNothing() {
        debt = null;
    }

    boolean isAwayForTooLong(long nowMs) {
        return nowMs >= awayUntilMs;
    }

    boolean isTooSlow(long nowMs) {
        return nowMs >= letGoUntilMs();
    }

    private long letGoUntilMs() {
        return debt == null ? NEVER : debt.untilMs;
    }

    /// When it is removed unless it does what is expected of it; [#NEVER] if that is nothing but to
    /// go on.
    long removedAtMs() {
        return isBeating ? letGoUntilMs() : deadlineMs();
    }

    long deadlineMs() {
        return Math.min(awayUntilMs, letGoUntilMs());
    }
}
