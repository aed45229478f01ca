// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

/// A question as another node is asked it. A room is given one and hands it on: what it is on the
/// wire is no matter of the room's.
///
/// @param <A> the answer
@FunctionalInterface
public interface RemoteQuery<A> {

    /// Asks.
    ///
    /// @param node marks what goes over it as forwarded, and sets its deadline
    void send(Channel node, StreamObserver<A> observer);
}
