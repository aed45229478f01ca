// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

/// A token that lets a partition leader recognize stale responses from a transaction coordinator.
///
/// Before it accepts a producer's transactional writes, the leader asks the coordinator for
/// permission. The request carries this token, and the response repeats it. Whenever the leader
/// discards a permission, it switches to a higher token and ignores responses with older tokens. A
/// delayed response therefore cannot restore the discarded permission.
///
/// @param leaderEpoch the partition's leader epoch
/// @param number a counter that increases within the leader epoch
public record ParticipantRegistration(int leaderEpoch, long number)
        implements Comparable<ParticipantRegistration> {
    /// The registration of a participant that a legacy client has added, and that has not queried
    /// the coordinator yet.
    public static final ParticipantRegistration NONE = new ParticipantRegistration(-1, 0);

    @Override
    public int compareTo(ParticipantRegistration other) {
        return leaderEpoch != other.leaderEpoch
                ? Integer.compare(leaderEpoch, other.leaderEpoch)
                : Long.compare(number, other.number);
    }
}
