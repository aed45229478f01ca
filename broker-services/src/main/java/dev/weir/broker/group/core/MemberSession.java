// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// What a coordinator knows of a member beside its records; a new coordinator begins without it.
final class MemberSession {

    static final long NEVER = Long.MAX_VALUE;
    private static final long NO_STREAM = -1;

    /// Partitions to let go of. The time for it runs from when the member is told, however long the
    /// log takes until then.
    static final class RevocationTimer {
        private final int timeoutMs;
        private long deadlineMs = NEVER;

        private RevocationTimer(int timeoutMs) {
            this.timeoutMs = timeoutMs;
        }

        void start(long nowMs) {
            deadlineMs = nowMs + timeoutMs;
        }
    }

    private final OwnershipReportTracker reports = new OwnershipReportTracker();
    private long stream = NO_STREAM;
    private long sessionDeadlineMs = NEVER;
    private @Nullable RevocationTimer revocationTimer;
    private boolean needsAssignment;
    private boolean usesHeartbeats;

    /// The reports of a heartbeat member.
    OwnershipReportTracker reports() {
        return reports;
    }

    boolean isConnected() {
        return stream != NO_STREAM;
    }

    /// Whether it is a live member, as far as can be known.
    boolean isLive() {
        return isConnected() || usesHeartbeats;
    }

    /// The member has no stream; it is here as long as it is heard of.
    void useHeartbeats() {
        stream = NO_STREAM;
        sessionDeadlineMs = NEVER;
        usesHeartbeats = true;
    }

    /// It has its answer, and may be silent for so long.
    void renewUntil(long deadlineMs) {
        if (usesHeartbeats) {
            sessionDeadlineMs = deadlineMs;
        }
    }

    /// The member's stream; only while it is connected.
    long stream() {
        return stream;
    }

    /// A new stream, which has heard nothing yet.
    void onConnected(long newStream) {
        stream = newStream;
        usesHeartbeats = false;
        sessionDeadlineMs = NEVER;
        needsAssignment = true;
    }

    /// Whether the stream has not heard its assignment yet; it has after this question.
    boolean takeNeedsAssignment() {
        boolean isNew = needsAssignment;
        needsAssignment = false;
        return isNew;
    }

    /// @param deadlineMs when it is removed
    void onDisconnected(long deadlineMs) {
        stream = NO_STREAM;
        usesHeartbeats = false;
        sessionDeadlineMs = deadlineMs;
    }

    /// The member has partitions to let go of.
    ///
    /// @return empty if it had some before: that time goes on
    Optional<RevocationTimer> beginRevocation(int timeoutMs) {
        if (revocationTimer != null) {
            return Optional.empty();
        }
        revocationTimer = new RevocationTimer(timeoutMs);
        return Optional.of(revocationTimer);
    }

    void completeRevocation() {
        revocationTimer = null;
    }

    boolean isSessionExpired(long nowMs) {
        return nowMs >= sessionDeadlineMs;
    }

    boolean isRevocationExpired(long nowMs) {
        return nowMs >= revocationDeadlineMs();
    }

    private long revocationDeadlineMs() {
        return revocationTimer == null ? NEVER : revocationTimer.deadlineMs;
    }

    /// When it is removed unless it does what is expected of it; [#NEVER] if that is nothing but to
    /// go on.
    long removedAtMs() {
        return usesHeartbeats ? revocationDeadlineMs() : deadlineMs();
    }

    long deadlineMs() {
        return Math.min(sessionDeadlineMs, revocationDeadlineMs());
    }
}
