// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

/// What a reader does with a partition that a node refuses to serve.
///
/// @param keepsAssignment whether it stays assigned and is tried again, because a group decides
///   what is read
/// @param resetPosition where to go on if the offset is out of range; `null`: the program is told
record FetchErrorPolicy(boolean keepsAssignment, @Nullable StartPosition resetPosition) {

    /// The program named the partition, and hears that it cannot be read.
    static final FetchErrorPolicy UNASSIGN = new FetchErrorPolicy(false, null);
}
