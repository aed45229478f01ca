// SPDX-License-Identifier: Apache-2.0

/// Reads as a member of a consumer group. [DefaultConsumer] combines a reader with a
/// [MembershipManager], whose state is guarded by a monitor. [RecordHandlerDispatcher] processes
/// partitions in parallel, and [TransformPipeline] transforms records exactly once.
@NullMarked
package dev.weir.client.internal.consumer;

import org.jspecify.annotations.NullMarked;
