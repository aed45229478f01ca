// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.broker.service.fetch.filter.FilterThreads;
import dev.weir.client.ClientException;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Streams server-sent events to one open console page: notifications of metadata changes and, if
/// the page is tailing a topic, the new records.
///
/// The event id holds both positions, as `OFFSET` or `OFFSET/PARTITION:NEXT,..`, so that a
/// reconnecting browser resumes where it stopped.
final class ConsoleEventStream {

    /// Proxies close connections that are idle for a minute, and a disconnected browser is only
    /// detected by writing to it.
    private static final long KEEP_ALIVE_MS = 15_000;

    /// The longest time for which an idle stream outlives its login.
    private static final long LOGIN_CHECK_MS = 1_000;

    /// Changes within this interval are combined into one event.
    private static final long COALESCE_MS = 300;

    private final ConsoleServer.Dependencies dependencies;
    private final HttpExchange exchange;
    private final ConsoleCaller caller;
    private final QueryParameters query;
    private final String lastEventId;
    private final ServerSentEventWriter events;

    ConsoleEventStream(
            ConsoleServer.Dependencies dependencies, HttpExchange exchange, ConsoleCaller caller) {
        this.caller = caller;
        this.dependencies = dependencies;
        this.exchange = exchange;
        this.query = QueryParameters.of(exchange.getRequestURI());
        this.lastEventId =
                Optional.ofNullable(exchange.getRequestHeaders().getFirst("Last-Event-ID"))
                        .orElse(query.get("after"));
        this.events = new ServerSentEventWriter(exchange);
    }

    /// Sends events until the node shuts down, the login ends, or an error ends the stream.
    ///
    /// @throws IOException if the browser has disconnected
    void run() throws IOException {
        var topic = query.get("topic");
        try (var client = topic.isEmpty() ? null : dependencies.clients().apply(caller.context());
                var tail = client == null ? null : openTail(client, topic)) {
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

    /// Sends an error as the HTTP response or, if the stream has already started, as its last
    /// event. A browser gets a denial as an event too: `EventSource` hides the response's status,
    /// so the page would keep retrying.
    private void sendError(ConsoleResponse error) throws IOException {
        boolean isDenied = error.status() == HttpURLConnection.HTTP_FORBIDDEN;
        if (isDenied
                && !events.hasStarted()
                && OriginValidator.isBrowser(exchange.getRequestHeaders())) {
            events.start();
        }
        if (events.hasStarted()) {
            events.send("refused", "", error.body().toStringUtf8());
        } else {
            error.send(exchange);
        }
    }

    private TopicTail openTail(WeirClient client, String topic) {
        return TopicTail.open(
                client,
                new TopicTail.Request(
                        caller.context(),
                        topic,
                        query.get("partition"),
                        FilterParameters.parse(query.get("mode"), query.get("filter"))),
                lastEventId.contains("/")
                        ? lastEventId.substring(lastEventId.indexOf('/') + 1)
                        : "",
                partition -> hasLeader(topic, partition),
                dependencies.filterMemory().forOwner(caller.context().owner()),
                dependencies.decoders());
    }

    private MetadataView view() {
        return dependencies.metadata().view(caller.context());
    }

    private boolean hasLeader(String topic, int partition) {
        return view().findTopic(topic)
                .flatMap(found -> found.partition(partition))
                .map(state -> state.leader().isPresent())
                .orElse(true);
    }

    private void streamEvents(@Nullable TopicTail tail) throws IOException, InterruptedException {
        long sentOffset = initialOffset();
        events.send("begin", eventId(sentOffset, tail), "{}");
        CompletableFuture<?> next = null;
        while (dependencies.state().stage() != NodeReadiness.Stage.STOPPING) {
            requireValidLogin();
            long offset = view().offset();
            if (offset != sentOffset) {
                sentOffset = offset;
                events.send("change", eventId(sentOffset, tail), "{\"offset\":\"" + offset + "\"}");
            }
            if (tail != null) {
                var found =
                        tail.poll(COALESCE_MS, FilterThreads.forStream(caller.context().owner()));
                requireValidLogin();
                if (found.isPresent()) {
                    events.send("records", eventId(sentOffset, tail), found.get());
                }
            } else {
                if (next == null || next.isDone()) {
                    next = dependencies.metadata().changeAfter(sentOffset);
                }
                await(next);
                Thread.sleep(COALESCE_MS);
            }
            events.sendKeepAlive(KEEP_ALIVE_MS);
        }
    }

    private void requireValidLogin() {
        if (!caller.isValid().getAsBoolean()) {
            throw new ApiException(ConsoleCaller.EXPIRED);
        }
    }

    /// Waits for the next image, for a limited time. The caller reuses the future after a timeout,
    /// because each one stays in the metadata source's list of waiters.
    private void await(CompletableFuture<?> next) throws InterruptedException {
        try {
            next.get(caller.isAnonymous() ? KEEP_ALIVE_MS : LOGIN_CHECK_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException ignored) {
            // Nothing changed, or the node is shutting down.
        }
    }

    /// Returns the metadata offset that the page has already seen: that of the last event id, or
    /// the current one for a new page.
    private long initialOffset() {
        try {
            return Long.parseLong(lastEventId.replaceFirst("/.*", ""));
        } catch (NumberFormatException ignored) {
            return view().offset();
        }
    }

    private static String eventId(long offset, @Nullable TopicTail tail) {
        return tail == null ? String.valueOf(offset) : offset + "/" + tail.positions();
    }

    /// The decoded query parameters of a URL.
    private record QueryParameters(Map<String, String> values) {

        static QueryParameters of(URI uri) {
            var values = new HashMap<String, String>();
            var query = uri.getRawQuery();
            if (query != null) {
                for (var each : query.split("&", -1)) {
                    var parts = each.split("=", 2);
                    values.put(decode(parts[0]), parts.length == 1 ? "" : decode(parts[1]));
                }
            }
            return new QueryParameters(values);
        }

        private static String decode(String encoded) {
            return URLDecoder.decode(encoded, StandardCharsets.UTF_8);
        }

        /// Returns the parameter's value, or an empty string if it is absent.
        String get(String name) {
            return values.getOrDefault(name, "");
        }
    }
}
