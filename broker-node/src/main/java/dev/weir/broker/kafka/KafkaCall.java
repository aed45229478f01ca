// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.security.RequestContext;

import io.netty.channel.EventLoop;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;

import java.util.function.Supplier;

/// One request on its way, as its handler sees it.
///
/// **Threading:** any thread.
public interface KafkaCall {

    /// Who asks. There is no deadline but those that requests name.
    RequestContext caller();

    /// How the client names itself; empty if it does not.
    String clientId();

    /// Version of the request, which its answer has too.
    short version();

    /// Answers. The first answer counts; answers leave in the order of their requests.
    default void respond(ApiMessage response) {
        respond(response, () -> {});
    }

    /// Answers with bytes that are lent.
    ///
    /// @param onSent run once the answer has left, or never will
    void respond(ApiMessage response, Runnable onSent);

    /// The request wants no answer.
    void completeWithoutResponse();

    /// There is no way to answer: the connection ends, after the answers that are owed.
    void disconnect(String reason);

    /// Returns the memory of the request's bytes to the budget before the response is ready. The
    /// handler must have dropped every reference to them, including the parsed request.
    void releaseRequestMemory();

    /// Counts a part of the response while it is being built. A handler must do so if the response
    /// can be much larger than the request.
    ///
    /// @param serializedBytes the size of the part; 0 only checks whether an earlier part was
    ///   refused
    /// @return false if the response does not fit into memory or the client has gone. The
    ///   connection is closed then, and the handler must drop the part and stop
    boolean tryReserve(long serializedBytes);

    /// Like [#tryReserve(long)], for an element of a list in the response.
    default boolean tryReserve(Message part) {
        // Not the request's version: handlers convert to old versions last.
        return tryReserve(SerializedSize.of(part, part.highestSupportedVersion()));
    }

    /// The memory limit for records in responses.
    FetchMemory fetchMemory();

    /// Creates a lease for records that wait for this client. Revoking it closes the connection.
    FetchMemory.Lease leaseFetchMemory();

    /// Runs a part of the work in the order of the requests.
    ///
    /// @param isHeavy whether it takes too long for an event loop. Then it is a worker's, and what
    ///   comes behind it waits
    void runInOrder(boolean isHeavy, Runnable work);

    /// Runs work that may wait on a thread for it, in no order.
    void runBlocking(Runnable work);

    /// Run when the connection ends before the request is answered. At once if it has.
    void onDisconnected(Runnable action);

    /// Runs a task on the connection's event loop: now, if this is it.
    void runOnEventLoop(Runnable task);

    /// The connection's event loop.
    EventLoop eventLoop();

    /// What a handler keeps for the connection. Made when it is first asked for, closed with the
    /// connection. On the event loop only.
    <T extends AutoCloseable> T connectionAttribute(Class<T> type, Supplier<T> factory);

    /// Run when the connection is to end, or has, before the request is answered: a request that
    /// waits for something to happen is answered without it. At once if that is so already.
    void onStopping(Runnable action);
}
