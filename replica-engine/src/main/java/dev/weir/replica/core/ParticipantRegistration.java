// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// Identifies a request in which a partition asks the transaction coordinator for permission (a
/// *grant*) to accept a producer's writes.
///
/// Responses can arrive late. Whenever the partition discards a grant, it therefore uses a higher
/// registration for its next request, and ignores responses that carry an earlier registration.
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
