// SPDX-License-Identifier: Apache-2.0

/// The handlers of Kafka's admin APIs for topics, configurations and the cluster.
/// [AdminHandlerRegistrar] registers them, and [AdminBatch] runs the independent parts of a
/// request.
@NullMarked
package dev.weir.broker.kafka.admin;

import org.jspecify.annotations.NullMarked;
