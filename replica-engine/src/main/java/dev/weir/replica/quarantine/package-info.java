// SPDX-License-Identifier: Apache-2.0

/// Policies for giving up a replica's records. `QuarantinePolicy` decides whether a corrupt log may
/// be replaced from the leader, and `RecordDisposer` whether records are deleted or quarantined.
@NullMarked
package dev.weir.replica.quarantine;

import org.jspecify.annotations.NullMarked;
