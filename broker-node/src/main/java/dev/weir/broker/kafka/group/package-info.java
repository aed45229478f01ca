// SPDX-License-Identifier: Apache-2.0

/// Handlers for Kafka's consumer group APIs: membership (the classic protocol and KIP-848),
/// committed offsets, and group administration.
///
/// [GroupHandlerRegistrar] registers the handlers. Each translates its request into calls to
/// `GroupService` or `GroupOffsetService`, and [GroupErrorMapper] translates the errors.
@NullMarked
package dev.weir.broker.kafka.group;

import org.jspecify.annotations.NullMarked;
