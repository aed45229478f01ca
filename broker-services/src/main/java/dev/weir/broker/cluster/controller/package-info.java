// SPDX-License-Identifier: Apache-2.0

/// The gRPC clients and handlers that connect brokers to the active controller and stream metadata
/// to observers (brokers that do not vote).
///
/// [RemoteControllerGateway] sends a broker's commands and heartbeats, and [ControllerGrpcHandler]
/// receives them. [ObserverMetadataSource] consumes the metadata feed that
/// [MetadataFeedGrpcHandler] serves on a voter.
///
/// This package depends on gRPC and the metadata types. It must not depend on partitions, log files
/// or Ratis.
@NullMarked
package dev.weir.broker.cluster.controller;

import org.jspecify.annotations.NullMarked;
