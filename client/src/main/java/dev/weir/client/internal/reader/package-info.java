// SPDX-License-Identifier: Apache-2.0

/// Reads assigned partitions, for both readers and consumers. [FetchSubscriptionManager] keeps each
/// partition subscribed on a fetch stream, and [DefaultReader] returns the batches that arrive. A
/// reader's state is confined to the polling thread.
@NullMarked
package dev.weir.client.internal.reader;

import org.jspecify.annotations.NullMarked;
