// SPDX-License-Identifier: Apache-2.0

/// Manages this node's membership in the cluster as a broker: registration, heartbeats and
/// controlled shutdown.
///
/// [dev.weir.broker.cluster.lifecycle.BrokerLifecycleManager] runs the state machine
/// [dev.weir.broker.cluster.lifecycle.core.BrokerLifecycle], which makes all decisions, on one
/// thread. This package uses partitions, metadata images and the controller gateway. It must not
/// depend on gRPC, log file contents or Ratis.
@NullMarked
package dev.weir.broker.cluster.lifecycle;

import org.jspecify.annotations.NullMarked;
