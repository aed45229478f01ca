// SPDX-License-Identifier: Apache-2.0

/// The Java client for Weir, built on the gRPC API `weir.v1`.
///
/// Start with [WeirClient], which owns the connections to a cluster and creates:
///
/// - [Producer], which writes records;
/// - [Consumer], which reads as a member of a consumer group;
/// - [Reader], which reads manually assigned partitions without a group;
/// - [Admin], which manages topics, configuration, groups and the cluster.
///
/// Failures are reported as [ClientException].
///
/// [Admin] returns the protobuf messages of the gRPC API. Other results, such as [Receipt], are
/// sealed interfaces that may gain methods in any release. Both are compared by value.
///
/// This package contains the threads, clocks, channels and streams, and [dev.weir.client.core]
/// contains the I/O-free logic that they drive. A producer's sending state is confined to its
/// sender thread and a reader's state to the polling thread. A consumer's group membership is
/// guarded by a monitor. The package must not depend on any server module.
@NullMarked
package dev.weir.client;

import org.jspecify.annotations.NullMarked;
