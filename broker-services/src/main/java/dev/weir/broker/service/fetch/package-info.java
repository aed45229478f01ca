// SPDX-License-Identifier: Apache-2.0

/// Serves records to consumers, independently of the wire protocol. [FetchService] is the entry
/// point. A [FetchStream] pushes the records of its [FetchSubscription]s, each of which follows its
/// partition's leader. [UnaryReadCall] and [RecordSearchCall] serve single reads and searches, and
/// `RecordMatcher` applies their filters.
///
/// This package must not depend on the produce path.
@NullMarked
package dev.weir.broker.service.fetch;

import org.jspecify.annotations.NullMarked;
