// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.broker.foundation.security.RequestContext;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/// A request that must be executed by a partition's leader and has a single response. It holds
/// plain values, and is encoded only if the leader is another node.
///
/// `executeLocal` and `executeRemote` must not block. They reject the request with an
/// [ApiException], either by throwing it or by failing the returned future. [LeaderRouter] cancels
/// the future if it no longer needs the response.
///
/// @param <A> the response type
public interface LeaderRequest<A> {

    /// The conditions under which a request may be sent again.
    enum Retry {
        /// After any failure to reach the leader. Executing the request twice must be harmless.
        ALWAYS,
        /// Only if the previous attempt was certainly not applied. Otherwise the request fails with
        /// `OUTCOME_UNKNOWN`.
        IF_NOT_APPLIED,

        /// Under no condition, and without waiting for a leader, because the client retries. Fails
        /// with `OUTCOME_UNKNOWN` like [#IF_NOT_APPLIED].
        NEVER
    }

    /// Executes the request on this node.
    CompletableFuture<A> executeLocal();

    /// Sends the request to another node.
    ///
    /// @return fails with a [PeerUnavailableException] if the node does not respond
    CompletableFuture<A> executeRemote(int nodeId, RequestContext caller);

    /// Returns a request that consists of the two functions.
    static <A> LeaderRequest<A> of(
            Supplier<CompletableFuture<A>> local,
            BiFunction<Integer, RequestContext, CompletableFuture<A>> remote) {
        return new LeaderRequest<>() {
            @Override
            public CompletableFuture<A> executeLocal() {
                return local.get();
            }

            @Override
            public CompletableFuture<A> executeRemote(int nodeId, RequestContext caller) {
                return remote.apply(nodeId, caller);
            }
        };
    }
}
