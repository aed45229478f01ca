// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

import dev.weir.log.producer.ProducerOwner;

/// An opaque handle for one produce request, which lets the replica state machine refer to the
/// request without holding its batch or its response callback. The state machine returns the handle
/// in the actions that it requests, such as appending the batch. Compared by identity.
public interface ProduceTicket {

    /// Returns the sender of the request.
    default ProducerOwner writer() {
        return ProducerOwner.UNKNOWN;
    }
}
