// SPDX-License-Identifier: Apache-2.0

/// The broker's side of its protocol with the controller, as a deterministic state machine:
/// registration, heartbeats, fault reports, ISR changes and controlled shutdown.
///
/// [dev.weir.broker.cluster.lifecycle.core.BrokerLifecycle] owns all state and turns each
/// [dev.weir.broker.cluster.lifecycle.core.LifecycleEvent] into effects. This package uses metadata
/// commands, records and images, but no I/O, clock or threads.
@NullMarked
package dev.weir.broker.cluster.lifecycle.core;

import org.jspecify.annotations.NullMarked;
