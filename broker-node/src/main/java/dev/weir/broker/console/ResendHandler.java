// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.broker.service.resend.RecordResender;
import dev.weir.broker.service.resend.ResendResult;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Handles the console's `POST /resend` request, which copies matching records to another topic.
/// Each request runs one step of a [RecordResender].
///
/// The request has `topic`, `partition`, `fromOffset`, `endOffset`, and optionally `topicId`,
/// `target`, `filter` with its `mode`, `sinceMs` and `untilMs`. Other fields are rejected, because
/// ignoring a misspelled condition would send too many records. The response has the components of
/// [ResendResult]. Offsets are JSON strings.
final class ResendHandler {

    /// Far above any valid request; it keeps the parsed JSON tree small.
    private static final int MAX_BODY_LENGTH = 32 << 10;

    private static final List<String> FIELDS =
            List.of(
                    "topic",
                    "topicId",
                    "partition",
                    "fromOffset",
                    "endOffset",
                    "target",
                    "filter",
                    "mode",
                    "sinceMs",
                    "untilMs");

    private final Function<RequestContext, WeirClient> clients;
    private final MetadataReadService metadata;
    private final MemoryBudget filterMemory;

    /// The session of the latest step, which its caller's next step reuses to keep the producer id.
    private @Nullable Session idle;

    private boolean isClosed;

    /// A resender that acts for one principal at one host.
    private record Session(RequestContext caller, WeirClient client, RecordResender resender) {
        void close() {
            resender.close();
            client.close();
        }
    }

    ResendHandler(
            Function<RequestContext, WeirClient> clients,
            MetadataReadService metadata,
            MemoryBudget filterMemory) {
        this.metadata = metadata;
        this.clients = clients;
        this.filterMemory = filterMemory;
    }

    /// Runs one step on behalf of the caller. Thread-safe.
    ConsoleResponse handle(RequestContext caller, String body) {
        // The request's virtual thread would not be preempted while it evaluates a filter.
        var threads = Thread.ofPlatform().name("weir-resend").daemon();
        return CompletableFuture.supplyAsync(() -> runStep(caller, body), threads::start).join();
    }

    private ConsoleResponse runStep(RequestContext caller, String body) {
        var session = take(caller);
        try {
            var json = parse(body);
            requireTopicId(json, caller);
            var request = request(json, filterMemory.forOwner(caller.owner()));
            try {
                return ConsoleResponse.json(json(session.resender().step(request)).toString());
            } finally {
                request.filter().release();
            }
        } catch (ApiException e) {
            return ConsoleResponse.of(e.error());
        } finally {
            keep(session);
        }
    }

    /// The offsets of a request mean nothing in a topic that was created again.
    private void requireTopicId(JsonObject json, RequestContext caller) {
        if (!json.has("topicId")) {
            return;
        }
        UUID id;
        try {
            id =
                    TopicRefs.id(
                            ByteString.copyFrom(Base64.getDecoder().decode(text(json, "topicId"))));
        } catch (IllegalArgumentException _) {
            throw new ApiException(ApiError.badField("topicId", "must be Base64"));
        }
        if (!metadata.view(caller)
                .topic(new RequestedTopic.ById(id))
                .name()
                .equals(text(json, "topic"))) {
            throw new ApiException(TopicErrors.unknown(id));
        }
    }

    private synchronized Session take(RequestContext caller) {
        var session = idle;
        if (session != null
                && session.caller().principal().equals(caller.principal())
                && session.caller().host().equals(caller.host())) {
            idle = null;
            return session;
        }
        var client = clients.apply(caller);
        return new Session(caller, client, new RecordResender(client));
    }

    private synchronized void keep(Session session) {
        var evicted = isClosed ? session : idle;
        idle = isClosed ? null : session;
        if (evicted != null) {
            evicted.close();
        }
    }

    synchronized void close() {
        isClosed = true;
        if (idle != null) {
            keep(idle);
        }
    }

    private static RecordResender.Request request(JsonObject json, MemoryBudget memory) {
        for (var field : json.keySet()) {
            if (!FIELDS.contains(field)) {
                throw new ApiException(
                        ApiError.badField(
                                "request", "has the unknown field '" + field + "'; use " + FIELDS));
            }
        }
        var target = text(json, "target");
        int partition = (int) number(json, "partition", Integer.MAX_VALUE);
        return new RecordResender.Request(
                new TopicPartition(text(json, "topic"), partition),
                number(json, "fromOffset", Long.MAX_VALUE),
                number(json, "endOffset", Long.MAX_VALUE),
                new TimeRange(
                        json.has("sinceMs")
                                ? number(json, "sinceMs", Long.MAX_VALUE)
                                : Long.MIN_VALUE,
                        json.has("untilMs")
                                ? number(json, "untilMs", Long.MAX_VALUE)
                                : Long.MAX_VALUE),
                RecordMatcher.compile(
                        FilterParameters.parse(text(json, "mode"), text(json, "filter")), memory),
                target.isEmpty() ? null : target);
    }

    private static JsonObject parse(String body) {
        try {
            if (body.length() <= MAX_BODY_LENGTH
                    && JsonParser.parseString(body) instanceof JsonObject json) {
                return json;
            }
        } catch (JsonParseException _) {
            // Reported below.
        }
        throw new ApiException(
                ApiError.badField(
                        "request",
                        "must be a JSON object of at most " + MAX_BODY_LENGTH + " characters"));
    }

    /// Returns the field as text, or an empty string if it is absent.
    private static String text(JsonObject json, String field) {
        var value = json.get(field);
        if (value != null && !value.isJsonPrimitive()) {
            throw new ApiException(ApiError.badField(field, "must be a string or a number"));
        }
        return value == null ? "" : value.getAsString();
    }

    private static long number(JsonObject json, String field, long max) {
        var text = text(json, field);
        if (!text.matches("\\d{1,18}") || Long.parseLong(text) > max) {
            throw new ApiException(ApiError.badField(field, "must be a whole number, 0 or more"));
        }
        return Long.parseLong(text);
    }

    private static JsonObject json(ResendResult result) {
        var json = new JsonObject();
        json.addProperty("nextOffset", String.valueOf(result.nextOffset()));
        json.addProperty("matched", result.matched());
        json.addProperty("sent", result.sent());
        json.add("filterCounts", FilterParameters.json(result.counts()));
        var failed = new JsonArray();
        result.failedOffsets().forEach(offset -> failed.add(String.valueOf(offset)));
        json.add("failedOffsets", failed);
        result.failure().ifPresent(failure -> json.addProperty("failure", failure));
        return json;
    }
}
