// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

/// Identifies one request of a participant to accept writes from a producer. A participant takes a
/// higher registration whenever it discards a grant, which invalidates all earlier responses.
///
/// @param leaderEpoch the participant's leader epoch
/// @param number increases within the leader epoch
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
