// SPDX-License-Identifier: Apache-2.0
/// The implementation of `weir migrate`, which copies topics and consumer group offsets from a
/// Kafka cluster (the source) to Weir (the target).
///
/// [KafkaMigration] is the entry point. It uses [TopicMigrationPlanner] to create the topics,
/// [PartitionCopier] to copy records at their original offsets, [GroupOffsetCopier] to copy
/// committed offsets, and [PartitionVerifier] to compare both sides. The source is read with
/// Kafka's client library ([SourceClusterClient]), and the target is written through the regular
/// Weir client.
@NullMarked
package dev.weir.cli.migrate;

import org.jspecify.annotations.NullMarked;
