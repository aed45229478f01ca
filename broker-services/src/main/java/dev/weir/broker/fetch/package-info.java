// SPDX-License-Identifier: Apache-2.0

/// Serves records to consumers, independently of the wire protocol. [FetchSubscription] holds the
/// state of one partition's subscription, [StartOffsetResolver] finds its start offset, and
/// [FetchForwarder] routes subscriptions to the partition leaders and follows leader changes.
/// [RecordSearchFilter] matches records for searches.
///
/// This package must not depend on the produce path.
@NullMarked
package dev.weir.broker.fetch;

import org.jspecify.annotations.NullMarked;
