// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import java.util.UUID;

/// The result of a probe that checks which broker process, if any, is listening at an internal
/// endpoint. The controller uses it to detect duplicate node ids and addresses.
public sealed interface IdentityProbeResult {

    /// A broker process responded.
    ///
    /// @param incarnation the random id that the process chose when it started
    record Broker(UUID incarnation) implements IdentityProbeResult {}

    /// The connection was refused, so no process listens there.
    record None() implements IdentityProbeResult {}

    /// There was no usable response. This proves nothing about the process.
    record Unknown() implements IdentityProbeResult {}
}
