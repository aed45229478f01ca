// SPDX-License-Identifier: Apache-2.0
/// Runs the controller on its own thread. `ControllerEventLoop` passes events to the state machine
/// in [dev.weir.metadata.controller.core] and executes its effects; `ControllerGateway` is the
/// interface for commands and broker heartbeats.
///
/// This package owns the `ActiveController` and the pending commands, but makes no decisions
/// itself. It depends on the core, metadata images and the [dev.weir.metadata.log.MetadataLog]
/// interface, but not on Ratis or files.
@NullMarked
package dev.weir.metadata.controller;

import org.jspecify.annotations.NullMarked;
