// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.core.IdentityProbeResult;

/// Identifies the broker process that is listening on an internal endpoint.
@FunctionalInterface
public interface IdentityProbe {

    /// Probes the endpoint once. Called on a virtual thread, and may block for a few seconds.
    /// Failures are reported as [IdentityProbeResult.Unknown].
    IdentityProbeResult identify(Endpoint endpoint);
}
