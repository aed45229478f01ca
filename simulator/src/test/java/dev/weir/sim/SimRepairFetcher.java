// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Reads batches from other nodes' replicas over the simulated network, to replace corrupt local
/// data.
///
/// The real repair blocks until the data arrives, but a simulation cannot block. During a repair,
/// the first read therefore fails at once and the response is cached. The repair is retried when it
/// arrives.
final class SimRepairFetcher {

    private static final int DEADLINE_MS = 2_000;
    private static final int CACHE_TTL_MS = 1_000;

    /// @param isolation empty for a read of the stored batches
    private record Request(
            int fromNode,
            TopicIdPartition partition,
            long offset,
            int maxBytes,
            Optional<IsolationLevel> isolation) {}

    private record CachedResponse(long atMs, CompletableFuture<ByteBuffer> bytes) {}

    private final ClusterSimulation simulation;
    private final SimNode node;
    private final long runId;
    private final Map<Request, CachedResponse> responses = new HashMap<>();
    private final Set<Request> inFlight = new HashSet<>();
    private Runnable onResponse = () -> {};
    private boolean isRepairing;

    SimRepairFetcher(ClusterSimulation simulation, SimNode node) {
        this.simulation = simulation;
        this.node = node;
        this.runId = node.runId();
    }

    /// Sets the listener that runs when a read for a repair has succeeded or failed.
    void onResponse(Runnable listener) {
        onResponse = listener;
    }

    /// Runs a repair task, whose reads must complete immediately.
    void runRepair(Runnable task) {
        var nowMs = simulation.engine().nowMs();
        responses.values().removeIf(response -> nowMs - response.atMs() > CACHE_TTL_MS);
        isRepairing = true;
        try {
            task.run();
        } finally {
            isRepairing = false;
        }
    }

    CompletableFuture<ByteBuffer> read(
            int fromNode,
            TopicIdPartition partition,
            long offset,
            int maxBytes,
            IsolationLevel isolation) {
        return read(new Request(fromNode, partition, offset, maxBytes, Optional.of(isolation)));
    }

    CompletableFuture<ByteBuffer> readStored(
            int fromNode, TopicIdPartition partition, long offset, int maxBytes) {
        return read(new Request(fromNode, partition, offset, maxBytes, Optional.empty()));
    }

    private CompletableFuture<ByteBuffer> read(Request request) {
        if (!isRepairing) {
            simulation.counters().repairReads++;
            return fetch(request);
        }
        var response = responses.get(request);
        if (response != null) {
            return response.bytes();
        }
        if (inFlight.add(request)) {
            var bytes = fetch(request);
            bytes.whenComplete(
                    (_, _) -> {
                        inFlight.remove(request);
                        responses.put(
                                request, new CachedResponse(simulation.engine().nowMs(), bytes));
                        onResponse.run();
                    });
        }
        return CompletableFuture.failedFuture(
                new IllegalStateException("the response has not arrived yet"));
    }

    private CompletableFuture<ByteBuffer> fetch(Request request) {
        var response = new CompletableFuture<ByteBuffer>();
        var from = simulation.node(request.fromNode());
        var packet =
                SimNetwork.Packet.of(from, "repair fetch", () -> serve(from, request, response));
        simulation.net().send(node.id(), from.id(), SimNetwork.LANE_CONTROL, packet);
        simulation
                .engine()
                .scheduleOn(
                        node,
                        DEADLINE_MS,
                        "repair fetch timeout",
                        () -> fail(response, "timed out"));
        return response;
    }

    private void serve(SimNode from, Request request, CompletableFuture<ByteBuffer> response) {
        var broker = from.broker();
        if (broker == null || !broker.isServing()) {
            return;
        }
        var local = broker.storage().local(request.partition()).orElse(null);
        if (local == null) {
            return;
        }
        if (request.isolation().isPresent()) {
            var params =
                    new FetchParams(
                            request.offset(),
                            request.maxBytes(),
                            OptionalInt.empty(),
                            false,
                            true,
                            request.isolation().get());
            var _ = local.fetch(params, outcome -> send(from, outcome, response));
            return;
        }
        try {
            var bytes = local.readStored(request.offset(), request.maxBytes());
            send(from, () -> response.complete(bytes.asReadOnlyBuffer()));
        } catch (LogException e) {
            send(from, () -> fail(response, e.toString()));
        }
    }

    private void send(SimNode from, FetchOutcome outcome, CompletableFuture<ByteBuffer> response) {
        Runnable arrival;
        if (outcome instanceof FetchOutcome.Data(var slice, _, _, _, _, _)) {
            var source = slice.buffer();
            var bytes = ByteBuffer.allocate(source.remaining()).put(source).flip();
            slice.release();
            arrival =
                    bytes.hasRemaining()
                            ? () -> response.complete(bytes.asReadOnlyBuffer())
                            : () -> fail(response, "no committed records at that offset");
        } else {
            arrival = () -> fail(response, outcome.toString());
        }
        send(from, arrival);
    }

    private void send(SimNode from, Runnable arrival) {
        var packet =
                SimNetwork.Packet.of(
                        node,
                        "repair response",
                        () -> {
                            if (node.runId() == runId) {
                                arrival.run();
                            }
                        });
        simulation.net().send(from.id(), node.id(), SimNetwork.LANE_CONTROL, packet);
    }

    private static void fail(CompletableFuture<ByteBuffer> response, String reason) {
        response.completeExceptionally(new IllegalStateException(reason));
    }
}
