// SPDX-License-Identifier: Apache-2.0

/// The produce path: appends each batch to the local leader, or forwards it to the leader on
/// another node.
///
/// [dev.weir.broker.service.produce.ProduceService] creates a
/// [dev.weir.broker.service.produce.ProduceSession] for each producer connection or call, which
/// preserves the order of its batches per partition. This package does not depend on the fetch
/// path.
@NullMarked
package dev.weir.broker.service.produce;

import org.jspecify.annotations.NullMarked;
