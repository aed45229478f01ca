// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.client.ClientException;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// What one page is told while it is open: that the metadata have changed, and, if it watches a
/// topic, the records that come.
///
/// The last event's id says how far both are, so that a browser that comes back goes on there:
/// `OFFSET` or `OFFSET/PARTITION:NEXT,..`.
final class ConsoleEventStream {

    /// Proxies close what is silent for a minute, and a browser that has gone is noticed when
    /// something is sent to it.
    private static final long KEEP_ALIVE_MS = 15_000;

    /// Many changes at once are one event.
    private static final long COALESCE_MS = 300;

    private final ConsoleServer.Dependencies dependencies;
    private final HttpExchange exchange;
    private final QueryParameters query;
    private final String lastEventId;
    private final ServerSentEventWriter events;

    ConsoleEventStream(ConsoleServer.Dependencies dependencies, HttpExchange exchange) {
        this.dependencies = dependencies;
        this.exchange = exchange;
        this.query = QueryParameters.of(exchange.getRequestURI());
        this.lastEventId =
                Optional.ofNullable(exchange.getRequestHeaders().getFirst("Last-Event-ID"))
                        .orElse(query.get("after"));
        this.events = new ServerSentEventWriter(exchange);
    }

    /// Returns when the node stops, or there is nothing more to tell.
    ///
    /// @throws IOException the browser has gone
    void run() throws IOException {
        try (var tail = openTail()) {
            events.start();
            streamEvents(tail);
        } catch (ApiException e) {
            sendError(ConsoleResponse.of(e.error()));
        } catch (ClientException e) {
            sendError(ConsoleResponse.of(ApiErrorMapper.toError(e)));
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    /// Once the stream has begun, an error is an event, and the last one.
    private void sendError(ConsoleResponse error) throws IOException {
        if (events.hasStarted()) {
            events.send("refused", "", error.body().toStringUtf8());
        } else {
            error.send(exchange);
        }
    }

    private @Nullable TopicTail openTail() {
        var topic = query.get("topic");
        return topic.isEmpty()
                ? null
                : TopicTail.open(
                        dependencies.client(),
                        new TopicTail.Request(topic, query.get("partition"), query.get("filter")),
                        lastEventId.contains("/")
                                ? lastEventId.substring(lastEventId.indexOf('/') + 1)
                                : "",
                        partition -> hasLeader(topic, partition));
    }

    private boolean hasLeader(String topic, int partition) {
        return dependencies
                .metadata()
                .image()
                .topics()
                .topic(topic)
                .filter(image -> partition < image.partitions().size())
                .map(image -> image.partitions().get(partition).leader().isPresent())
                .orElse(true);
    }

    private void streamEvents(@Nullable TopicTail tail) throws IOException, InterruptedException {
        long sentOffset = initialOffset();
        events.send("begin", eventId(sentOffset, tail), "{}");
        CompletableFuture<ClusterImage> next = null;
        while (dependencies.state().stage() != NodeReadiness.Stage.STOPPING) {
            long offset = dependencies.metadata().image().offset();
            if (offset != sentOffset) {
                sentOffset = offset;
                events.send("change", eventId(sentOffset, tail), "{\"offset\":\"" + offset + "\"}");
            }
            if (tail != null) {
                var found = tail.poll(COALESCE_MS);
                if (found.isPresent()) {
                    events.send("records", eventId(sentOffset, tail), found.get());
                }
            } else {
                if (next == null || next.isDone()) {
                    next =
                            dependencies
                                    .metadata()
                                    .imageAtLeast(sentOffset + 1)
                                    .toCompletableFuture();
                }
                await(next);
                Thread.sleep(COALESCE_MS);
            }
            events.sendKeepAlive(KEEP_ALIVE_MS);
        }
    }

    /// One wait is kept until it ends: each is a place in the node's list.
    private static void await(CompletableFuture<ClusterImage> next) throws InterruptedException {
        try {
            next.get(KEEP_ALIVE_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException ignored) {
            // Nothing has changed, or the node stops.
        }
    }

    /// What the page knows already: all, if it has only just been opened.
    private long initialOffset() {
        try {
            return Long.parseLong(lastEventId.replaceFirst("/.*", ""));
        } catch (NumberFormatException ignored) {
            return dependencies.metadata().image().offset();
        }
    }

    private static String eventId(long offset, @Nullable TopicTail tail) {
        return tail == null ? String.valueOf(offset) : offset + "/" + tail.positions();
    }
}
