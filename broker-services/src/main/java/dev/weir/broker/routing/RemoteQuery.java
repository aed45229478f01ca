// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

/// A function that sends one gRPC request to another node. It lets a service forward a request
/// without depending on its wire format.
///
/// @param <A> the response type
@FunctionalInterface
public interface RemoteQuery<A> {

    /// Sends the request and passes the response to `observer`.
    ///
    /// @param node a channel that marks calls as forwarded and sets their deadline
    void send(Channel node, StreamObserver<A> observer);
}
