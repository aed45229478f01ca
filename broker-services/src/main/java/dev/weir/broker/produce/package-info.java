// SPDX-License-Identifier: Apache-2.0

/// Records on their way in: which partition takes a batch, and batches for leaders on other nodes.
///
/// Owns the order of one stream's batches for each partition. Sees nothing of how records are read.
@NullMarked
package dev.weir.broker.produce;

import org.jspecify.annotations.NullMarked;
