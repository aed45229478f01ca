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
/// interfaces that may gain methods in any release. Both are compared by value.
///
/// This package contains only the API. The implementation is in `dev.weir.client.internal`, which
/// applications must not use. The interfaces that the client returns may gain methods in any
/// release, so implement them only in tests.
@NullMarked
package dev.weir.client;

import org.jspecify.annotations.NullMarked;
