// SPDX-License-Identifier: Apache-2.0

/// The contract between the coordinator runtime and the deterministic state machines that it runs.
@NullMarked
package dev.weir.broker.service.coordinator.runtime.core;

import org.jspecify.annotations.NullMarked;
