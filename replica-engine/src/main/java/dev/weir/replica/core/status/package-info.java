// SPDX-License-Identifier: Apache-2.0
/// The immutable snapshots that a replica publishes for readers and for diagnostics.
@NullMarked
package dev.weir.replica.core.status;

import org.jspecify.annotations.NullMarked;
