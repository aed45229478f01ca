// SPDX-License-Identifier: Apache-2.0

/// Decides how a replica's log is opened after corruption or a disk failure.
@NullMarked
package dev.weir.replica.recovery;

import org.jspecify.annotations.NullMarked;
