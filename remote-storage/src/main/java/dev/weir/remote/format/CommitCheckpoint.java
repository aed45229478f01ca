// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import dev.weir.common.RemoteLogState;

import java.util.Optional;
import java.util.regex.Pattern;

/// Records that a version of a remote log had been committed by a certain time. The grace period of
/// that version's garbage counts from this time. It is stored in the key of an object, so it
/// survives a change of leader, and a listing suffices to read it.
///
/// A node neither writes nor uses checkpoints while its clock is unreliable.
///
/// @param manifestId the committed manifest. An empty remote log has none, so its leader epoch and
///   random part are 0.
/// @param wallMs the leader's time since the Unix epoch; not negative
public record CommitCheckpoint(ObjectId manifestId, long wallMs) {

    private static final Pattern NAME = Pattern.compile("(.+)-(\\d{1,18})");

    public static CommitCheckpoint of(RemoteLogState committed, long wallMs) {
        return new CommitCheckpoint(ObjectId.manifestOf(committed), wallMs);
    }

    /// Parses the result of [#toString]. Returns empty for any other name.
    static Optional<CommitCheckpoint> parse(String name) {
        var parts = NAME.matcher(name);
        return parts.matches()
                ? ObjectId.parse(parts.group(1))
                        .map(id -> new CommitCheckpoint(id, Long.parseLong(parts.group(2))))
                : Optional.empty();
    }

    public long version() {
        return manifestId.version();
    }

    /// Returns whether the version has records, and therefore a manifest.
    public boolean hasManifest() {
        return manifestId.leaderEpoch() != 0 || manifestId.random() != 0;
    }

    /// Returns the last name of the object's key.
    @Override
    public String toString() {
        return manifestId + "-" + wallMs;
    }
}
