// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import java.util.Optional;

/// The problems that a leader has with one remote log.
///
/// @param conflict why the leader may change nothing
/// @param updateFailure the failure that holds up uploads and retention
/// @param cleanupFailure the failure that holds up the deletion of objects
/// @param areLocalRecordsStored whether this leader has found the objects of the uploaded records
///   on its disk, and has seen no conflict or missing object since
public record RemoteLogStatus(
        RemoteLogVerification verification,
        Optional<String> conflict,
        Optional<JobFailure> updateFailure,
        Optional<JobFailure> cleanupFailure,
        Optional<LostOffsets> lost,
        boolean areLocalRecordsStored) {

    /// Returns whether the committed state is known to be the newest in the store.
    public boolean isVerified() {
        return verification == RemoteLogVerification.VERIFIED;
    }
}
