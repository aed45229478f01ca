// SPDX-License-Identifier: Apache-2.0

/// Policies for opening a replica's log after corruption. `QuarantinePolicy` decides whether a
/// corrupt log may be replaced from the leader.
@NullMarked
package dev.weir.replica.recovery;

import org.jspecify.annotations.NullMarked;
