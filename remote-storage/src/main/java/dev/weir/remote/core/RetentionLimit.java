// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

/// The time and size limits of a log. A limit is -1 if there is none.
public record RetentionLimit(long ageMs, long bytes) {

    /// No limits.
    public static final RetentionLimit NONE = new RetentionLimit(-1, -1);

    /// Returns the first wall-clock time at which records with this largest timestamp have expired,
    /// or [Long#MAX_VALUE] if they never expire.
    public long expiryMs(long timestampMs) {
        return ageMs < 0 || timestampMs < 0 || timestampMs >= Long.MAX_VALUE - ageMs
                ? Long.MAX_VALUE
                : timestampMs + ageMs + 1;
    }

    /// Returns whether the oldest records may be deleted if `remainingBytes` follow them.
    boolean isReachedBy(long remainingBytes) {
        return bytes >= 0 && remainingBytes >= bytes;
    }

    /// Returns whether these limits can delete a record that `other` keeps.
    public boolean isStricterThan(RetentionLimit other) {
        // As an unsigned number, -1 is the largest.
        return Long.compareUnsigned(ageMs, other.ageMs) < 0
                || Long.compareUnsigned(bytes, other.bytes) < 0;
    }
}
