// SPDX-License-Identifier: Apache-2.0

/// The runtime for state machines that are stored in the partitions of an internal topic and run on
/// the leaders of those partitions. See
/// [dev.weir.broker.service.coordinator.runtime.CoordinatorRuntime].
@NullMarked
package dev.weir.broker.service.coordinator.runtime;

import org.jspecify.annotations.NullMarked;
