// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;

import io.netty.channel.EventLoop;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;

import java.util.function.Supplier;

/// A Kafka request in progress, as passed to its handler. Provides the caller's identity and the
/// methods to respond, reserve memory and schedule work.
///
/// Thread-safe unless noted otherwise.
public interface KafkaCall {

    /// Returns the caller. It has no deadline; handlers apply the timeouts in their requests.
    RequestContext caller();

    /// Returns the client id, or an empty string if there is none.
    String clientId();

    /// Returns whether the connection's `ApiVersions` request named Kafka's Java library (KIP-511).
    boolean isJavaClient();

    /// Sets [#isJavaClient] for the connection.
    void setJavaClient(boolean isJavaClient);

    /// Returns the API version of the request and its response.
    short version();

    /// Sends the response, after those of earlier requests. Only the first call has an effect.
    default void respond(ApiMessage response) {
        respond(response, () -> {});
    }

    /// Sends a response that refers to borrowed buffers.
    ///
    /// @param onSent run once the response has been sent or dropped
    void respond(ApiMessage response, Runnable onSent);

    /// Completes a request that gets no response, such as a Produce with `acks=0`.
    void completeWithoutResponse();

    /// Closes the connection without responding to this request. Responses to earlier requests are
    /// still sent.
    void disconnect(String reason);

    /// Returns the memory of the request's bytes to the budget before the response is ready. The
    /// handler must have dropped every reference to them, including the parsed request.
    void releaseRequestMemory();

    /// Reserves memory for a part of the response while it is being built. A handler must do so if
    /// the response can be much larger than the request.
    ///
    /// @param serializedBytes the size of the part; 0 only checks whether an earlier part was
    ///   rejected
    /// @return false if the response does not fit into memory or the client has disconnected. The
    ///   connection is then closed, and the handler must drop the part and stop
    boolean tryReserve(long serializedBytes);

    /// Like [#tryReserve(long)], for an element of a list in the response.
    default boolean tryReserve(Message part) {
        // Not the request's version, because handlers convert to old versions last.
        return tryReserve(SerializedSize.of(part, part.highestSupportedVersion()));
    }

    /// Returns the memory limit for records in responses.
    FetchMemoryLimiter fetchMemory();

    /// Creates a lease for records that are waiting to be sent to this client. Revoking it closes
    /// the connection.
    FetchMemoryLimiter.Lease leaseFetchMemory();

    /// Runs `work` in request order with the connection's other ordered work.
    ///
    /// @param isHeavy whether it is too slow for an event loop. If so, it runs on a worker and
    ///   later work waits for it
    void runInOrder(boolean isHeavy, Runnable work);

    /// Runs work that may block on the admin pool, in no particular order.
    void runBlocking(Runnable work);

    /// Registers an action to run if the connection closes before the response. Runs it immediately
    /// if it is already closed.
    void onDisconnected(Runnable action);

    /// Runs a task on the connection's event loop, immediately if called from it.
    void runOnEventLoop(Runnable task);

    /// Returns the connection's event loop.
    EventLoop eventLoop();

    /// Returns a number that is higher for each later connection of this process.
    long connectionNumber();

    /// Returns per-connection handler state, which is created on first use and closed with the
    /// connection. Event loop only.
    <T extends AutoCloseable> T connectionAttribute(Class<T> type, Supplier<T> factory);

    /// Registers an action to run if the connection starts to close before the response, so that a
    /// long-polling request can respond early. Runs it immediately if it is already closing.
    void onStopping(Runnable action);

    /// Returns whether the connection closes after this request. Event loop only.
    default boolean isStopping() {
        return false;
    }

    /// Notes that the client may repeat this request on the same connection. If the node shuts down
    /// within the next seconds, the connection stays open for one more request, for which
    /// [#isStopping] is true. Must be called before the response is sent.
    default void expectRetry() {}
}
