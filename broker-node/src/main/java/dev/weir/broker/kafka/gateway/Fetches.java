// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.gateway;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.gateway.Question.Reply;
import dev.weir.kafka.Api;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// The fetches of one client at all nodes. The client is answered as soon as one node has
/// something; the others go on waiting, and what comes of that is for the client's next fetch,
/// which asks them for the same.
///
/// **Threading:** the client connection's event loop.
final class Fetches implements AutoCloseable {

    /// Beyond the client's time, for answers that are on their way.
    private static final long GRACE_MS = 20;

    private final Nodes nodes;
    private final Map<Integer, Part> parts = new HashMap<>();

    /// One connection a node, with at most one fetch under way.
    private final Map<Integer, Upstream> upstreams = new HashMap<>();

    private @Nullable Call waiting;
    private @Nullable FetchRequestData wanted;
    private @Nullable Future<?> timer;

    /// What one node was asked.
    private static final class Part {

        private final FetchRequestData request;
        private Runnable cancel = () -> {};
        private @Nullable Reply reply;

        Part(FetchRequestData request) {
            this.request = request;
        }

        boolean hasNews() {
            return switch (reply) {
                case null -> false;
                case Reply.Lost _ -> true;
                case Reply.Answered(var response, _) -> isNews((FetchResponseData) response);
            };
        }

        private static boolean isNews(FetchResponseData response) {
            return response.errorCode() != Errors.NONE.code()
                    || response.responses().stream()
                            .flatMap(topic -> topic.partitions().stream())
                            .anyMatch(Part::isNews);
        }

        private static boolean isNews(PartitionData data) {
            return data.errorCode() != Errors.NONE.code()
                    || (data.records() != null && data.records().sizeInBytes() > 0);
        }

        void drop() {
            if (reply == null) {
                cancel.run();
            }
            if (reply instanceof Reply.Answered(_, var afterwards)) {
                afterwards.run();
            }
            reply = null;
        }
    }

    Fetches(Nodes nodes) {
        this.nodes = nodes;
    }

    /// @param byNode what each node is to be asked
    void fetch(FetchRequestData request, Map<Integer, FetchRequestData> byNode, Call call) {
        for (Iterator<Map.Entry<Integer, Part>> each = parts.entrySet().iterator();
                each.hasNext(); ) {
            var entry = each.next();
            var part = entry.getValue();
            boolean isWanted = part.request.equals(byNode.get(entry.getKey()));
            boolean isOver = part.reply != null && !part.hasNews();
            if (!isWanted || isOver) {
                part.drop();
                each.remove();
            }
        }
        waiting = call;
        wanted = request;
        byNode.forEach(
                (node, part) -> {
                    if (!parts.containsKey(node)) {
                        ask(node, part, call);
                    }
                });
        if (waiting != null) {
            timer =
                    call.loop()
                            .schedule(
                                    this::answer,
                                    Math.max(0, request.maxWaitMs()) + GRACE_MS,
                                    TimeUnit.MILLISECONDS);
            answerIfReady();
        }
    }

    private void ask(int node, FetchRequestData request, Call call) {
        var part = new Part(request);
        parts.put(node, part);
        if (node == nodes.cluster().nodeId()) {
            var inner = new InnerCall(call, reply -> replied(node, part, reply));
            part.cancel = inner::cancel;
            nodes.here().handle(Api.FETCH, request, inner);
            return;
        }
        var upstream = upstreams.get(node);
        if (upstream == null || upstream.isClosed()) {
            upstream = nodes.open(node, call, call::leaseFetchMemory).orElse(null);
        }
        if (upstream == null) {
            replied(node, part, new Reply.Lost(false));
            return;
        }
        upstreams.put(node, upstream);
        part.cancel = upstream::close;
        upstream.ask(
                new Question(Api.FETCH, call.version(), request, FetchResponseData::new),
                reply -> replied(node, part, reply));
    }

    private void replied(int node, Part part, Reply reply) {
        if (parts.get(node) != part || part.reply != null) {
            if (reply instanceof Reply.Answered(_, var afterwards)) {
                afterwards.run();
            }
            return;
        }
        part.reply = reply;
        answerIfReady();
    }

    private void answerIfReady() {
        boolean isReady =
                parts.values().stream().anyMatch(Part::hasNews)
                        || parts.values().stream().allMatch(part -> part.reply != null);
        if (isReady) {
            answer();
        }
    }

    private void answer() {
        var call = waiting;
        var request = wanted;
        if (call == null || request == null) {
            return;
        }
        waiting = null;
        wanted = null;
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
        var known = new HashMap<Place, PartitionData>();
        var afterwards = new ArrayList<Runnable>();
        parts.values().removeIf(part -> part.reply != null && take(part, known, afterwards));
        var response = new FetchResponseData();
        for (var topic : request.topics()) {
            var told =
                    new FetchableTopicResponse()
                            .setTopic(topic.topic())
                            .setTopicId(topic.topicId());
            response.responses().add(told);
            for (var partition : topic.partitions()) {
                var place = new Place(topic.topic(), topic.topicId(), partition.partition());
                var data = known.get(place);
                told.partitions().add(data == null ? nothing(partition.partition()) : data);
            }
        }
        call.answer(response, () -> afterwards.forEach(Runnable::run));
    }

    private record Place(String topic, Uuid topicId, int partition) {}

    private static boolean take(
            Part part, Map<Place, PartitionData> known, List<Runnable> afterwards) {
        switch (part.reply) {
            case Reply.Answered(var response, var then) -> {
                afterwards.add(then);
                for (var topic : ((FetchResponseData) response).responses()) {
                    for (var data : topic.partitions()) {
                        // The one broker that the client knows stays its leader.
                        data.setCurrentLeader(new FetchResponseData.LeaderIdAndEpoch());
                        known.put(
                                new Place(topic.topic(), topic.topicId(), data.partitionIndex()),
                                data);
                    }
                }
            }
            case Reply.Lost _ -> {
                for (var topic : part.request.topics()) {
                    for (var partition : topic.partitions()) {
                        known.put(
                                new Place(topic.topic(), topic.topicId(), partition.partition()),
                                nothing(partition.partition())
                                        .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
                    }
                }
            }
            case null -> throw new IllegalStateException("no answer yet");
        }
        return true;
    }

    /// Of a node that still waits for news.
    private static PartitionData nothing(int partition) {
        return new PartitionData()
                .setPartitionIndex(partition)
                .setHighWatermark(-1)
                .setRecords(MemoryRecords.EMPTY);
    }

    @Override
    public void close() {
        waiting = null;
        parts.values().forEach(Part::drop);
        parts.clear();
        upstreams.values().forEach(Upstream::close);
        upstreams.clear();
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
