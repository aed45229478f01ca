// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.function.Predicate;

/// The connection state and timeouts of one member of a group with server-side assignment. This
/// state is kept only in memory, so a new coordinator starts without it.
final class MemberSession {

    static final long NEVER = Long.MAX_VALUE;
    private static final long NO_STREAM = -1;

    /// The deadline for releasing revoked partitions. It starts when the revocation is sent to the
    /// member, so the time to commit the log does not count.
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
    private @Nullable Predicate<String> mayDescribe;

    /// Returns the ownership reports of a heartbeat member.
    OwnershipReportTracker reports() {
        return reports;
    }

    /// Returns the member's permission to describe topics, or empty until it has contacted this
    /// coordinator.
    Optional<Predicate<String>> mayDescribe() {
        return Optional.ofNullable(mayDescribe);
    }

    /// @return whether the permission has changed
    boolean setMayDescribe(Predicate<String> next) {
        boolean isChanged = !next.equals(mayDescribe);
        mayDescribe = next;
        return isChanged;
    }

    boolean isConnected() {
        return stream != NO_STREAM;
    }

    /// Returns whether the member has an open stream or an active heartbeat session.
    boolean isLive() {
        return isConnected() || usesHeartbeats;
    }

    /// Marks the member as one that is kept alive by heartbeats instead of a stream.
    void useHeartbeats() {
        stream = NO_STREAM;
        sessionDeadlineMs = NEVER;
        usesHeartbeats = true;
    }

    /// Sets the session deadline of a heartbeat member. Has no effect on other members.
    void renewUntil(long deadlineMs) {
        if (usesHeartbeats) {
            sessionDeadlineMs = deadlineMs;
        }
    }

    /// Returns the id of the member's stream. Valid only while the member is connected.
    long stream() {
        return stream;
    }

    /// Attaches a new stream, which has not been sent the assignment yet.
    void onConnected(long newStream) {
        stream = newStream;
        usesHeartbeats = false;
        sessionDeadlineMs = NEVER;
        needsAssignment = true;
    }

    /// Returns whether the stream has yet to be sent its assignment, and clears that flag.
    boolean takeNeedsAssignment() {
        boolean isNew = needsAssignment;
        needsAssignment = false;
        return isNew;
    }

    /// @param deadlineMs the monotonic time at which the member is removed unless it reconnects
    void onDisconnected(long deadlineMs) {
        stream = NO_STREAM;
        usesHeartbeats = false;
        sessionDeadlineMs = deadlineMs;
    }

    /// Lets the session of a connected member expire at a monotonic time. Keeps an earlier one.
    void expireBy(long deadlineMs) {
        sessionDeadlineMs = Math.min(sessionDeadlineMs, deadlineMs);
    }

    /// Undoes [#expireBy].
    void cancelExpiry() {
        sessionDeadlineMs = NEVER;
    }

    /// Creates the timer for a revocation.
    ///
    /// @return empty if an earlier revocation is still pending; its timer keeps running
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

    /// Returns the time at which the member is removed unless it reconnects or releases its revoked
    /// partitions, or [#NEVER] if neither is awaited.
    long removedAtMs() {
        return usesHeartbeats ? revocationDeadlineMs() : deadlineMs();
    }

    long deadlineMs() {
        return Math.min(sessionDeadlineMs, revocationDeadlineMs());
    }
}
