// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.net.ErrorMapping;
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
final class LiveEvents {

    /// Proxies close what is silent for a minute, and a browser that has gone is noticed when
    /// something is sent to it.
    private static final long BEAT_MS = 15_000;

    /// Many changes at once are one event.
    private static final long PAUSE_MS = 300;

    private final ConsoleDoor.Node node;
    private final HttpExchange exchange;
    private final Query query;
    private final String after;
    private final EventWriter events;

    LiveEvents(ConsoleDoor.Node node, HttpExchange exchange) {
        this.node = node;
        this.exchange = exchange;
        this.query = Query.of(exchange.getRequestURI());
        this.after =
                Optional.ofNullable(exchange.getRequestHeaders().getFirst("Last-Event-ID"))
                        .orElse(query.get("after"));
        this.events = new EventWriter(exchange);
    }

    /// Returns when the node stops, or there is nothing more to tell.
    ///
    /// @throws IOException the browser has gone
    void run() throws IOException {
        try (var records = arrivals()) {
            events.begin();
            tell(records);
        } catch (ApiException e) {
            refuse(Answer.of(e.error()));
        } catch (ClientException e) {
            refuse(Answer.of(ErrorMapping.toError(e)));
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    /// Once the stream has begun, an error is an event, and the last one.
    private void refuse(Answer refusal) throws IOException {
        if (events.hasBegun()) {
            events.send("refused", "", refusal.body().toStringUtf8());
        } else {
            refusal.send(exchange);
        }
    }

    private @Nullable Arrivals arrivals() {
        var topic = query.get("topic");
        return topic.isEmpty()
                ? null
                : Arrivals.open(
                        node.client(),
                        new Arrivals.Wanted(topic, query.get("partition"), query.get("filter")),
                        after.contains("/") ? after.substring(after.indexOf('/') + 1) : "",
                        partition -> hasLeader(topic, partition));
    }

    private boolean hasLeader(String topic, int partition) {
        return node.metadata()
                .image()
                .topics()
                .topic(topic)
                .filter(image -> partition < image.partitions().size())
                .map(image -> image.partitions().get(partition).leader().isPresent())
                .orElse(true);
    }

    private void tell(@Nullable Arrivals records) throws IOException, InterruptedException {
        long told = offset();
        events.send("begin", id(told, records), "{}");
        CompletableFuture<ClusterImage> next = null;
        while (node.state().stage() != NodeState.Stage.STOPPING) {
            long offset = node.metadata().image().offset();
            if (offset != told) {
                told = offset;
                events.send("change", id(told, records), "{\"offset\":\"" + offset + "\"}");
            }
            if (records != null) {
                var found = records.next(PAUSE_MS);
                if (found.isPresent()) {
                    events.send("records", id(told, records), found.get());
                }
            } else {
                if (next == null || next.isDone()) {
                    next = node.metadata().imageAtLeast(told + 1).toCompletableFuture();
                }
                await(next);
                Thread.sleep(PAUSE_MS);
            }
            events.beat(BEAT_MS);
        }
    }

    /// One wait is kept until it ends: each is a place in the node's list.
    private static void await(CompletableFuture<ClusterImage> next) throws InterruptedException {
        try {
            next.get(BEAT_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException nothing) {
            // Nothing has changed, or the node stops.
        }
    }

    /// What the page knows already: all, if it has only just been opened.
    private long offset() {
        try {
            return Long.parseLong(after.replaceFirst("/.*", ""));
        } catch (NumberFormatException none) {
            return node.metadata().image().offset();
        }
    }

    private static String id(long offset, @Nullable Arrivals records) {
        return records == null ? String.valueOf(offset) : offset + "/" + records.places();
    }
}
