// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

/// Thrown when the simulated machine loses power during a disk operation. It is an `Error` rather
/// than a [dev.weir.log.error.LogException], so that the code under test does not catch it and
/// continue.
public final class SimulatedCrash extends Error {

    private static final long serialVersionUID = 1L;

    SimulatedCrash(long operation) {
        super("crash at disk operation " + operation);
    }
}
