// SPDX-License-Identifier: Apache-2.0
/// The active controller as a deterministic state machine. `ActiveController` takes events and the
/// current time and returns effects; each command is handled by its own decider class.
///
/// The caller (the controller's thread or the simulator) owns the state and passes one event at a
/// time. This package depends on metadata records and images, and must not use I/O, clocks,
/// threads, locks, random numbers or Ratis.
@NullMarked
package dev.weir.metadata.controller.core;

import org.jspecify.annotations.NullMarked;
