// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.core.GroupCoordinatorShard.Input;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.function.Predicate;

/// The requests of one shard that wait for the outcome of a transaction, oldest first.
///
/// An application learns that its transaction is committed before the group does. Its next request
/// waits so that it takes effect after the transaction's offsets, and is not overwritten by them.
/// The plain commits of one member keep their order.
///
/// Not thread-safe: owned by [GroupTransactions].
final class DelayedRequests {

    /// Short, because the responses of a Kafka connection are ordered.
    static final long MAX_DELAY_MS = 1_500;

    /// With more requests, the oldest stop waiting.
    static final int MAX_REQUESTS = 1_024;

    private record Delayed(Input input, long deadlineMs) {}

    /// The stream or member id with which a group receives plain commits.
    private record Sender(String group, long stream, String memberId) {}

    private final ArrayDeque<Delayed> requests = new ArrayDeque<>();

    boolean isEmpty() {
        return requests.isEmpty();
    }

    void add(Input input, long nowMs) {
        requests.add(new Delayed(input, nowMs + MAX_DELAY_MS));
    }

    /// Returns whether `input` is a plain commit whose sender has an earlier one that waits.
    boolean hasEarlierCommit(Input input) {
        var sender = requests.isEmpty() ? null : sender(input);
        return sender != null
                && requests.stream().anyMatch(each -> sender.equals(sender(each.input)));
    }

    /// Removes the requests of a group that need not wait any longer.
    List<Input> takeReady(String group, Predicate<GroupEvent> isBlocked) {
        var blocked = new HashSet<Sender>();
        return take(
                input -> {
                    if (!input.group().equals(group)) {
                        return false;
                    }
                    var sender = sender(input);
                    boolean isReady = !blocked.contains(sender) && !isBlocked.test(input.event());
                    if (!isReady && sender != null) {
                        blocked.add(sender);
                    }
                    return isReady;
                });
    }

    /// Removes the commits that must take effect before `next`, because it may release their
    /// partitions or end their stream.
    List<Input> takeBefore(Input next) {
        return switch (next.event()) {
            case GroupEvent.Joined joined -> takeOfStream(joined.stream());
            case GroupEvent.Acknowledged(long stream, _) -> takeOfStream(stream);
            case GroupEvent.Left(long stream) -> takeOfStream(stream);
            case GroupEvent.Disconnected(long stream) -> takeOfStream(stream);
            default -> List.of();
        };
    }

    /// Removes the requests that have waited too long or exceed the limit.
    List<Input> takeExpired(long nowMs) {
        var taken = new ArrayList<Input>();
        while (deadlineMs() <= nowMs || requests.size() > MAX_REQUESTS) {
            taken.add(requests.remove().input);
        }
        return taken;
    }

    /// Returns the monotonic time at which the next request expires, or [Long#MAX_VALUE].
    long deadlineMs() {
        return requests.isEmpty() ? Long.MAX_VALUE : requests.getFirst().deadlineMs;
    }

    private List<Input> takeOfStream(long stream) {
        return take(
                input ->
                        input.event() instanceof GroupEvent.Committed commit
                                && commit.stream() == stream);
    }

    private List<Input> take(Predicate<Input> filter) {
        var taken = new ArrayList<Input>();
        for (var iterator = requests.iterator(); iterator.hasNext(); ) {
            var input = iterator.next().input;
            if (filter.test(input)) {
                taken.add(input);
                iterator.remove();
            }
        }
        return taken;
    }

    private static @Nullable Sender sender(Input input) {
        return switch (input.event()) {
            case GroupEvent.Committed commit -> new Sender(input.group(), commit.stream(), "");
            case GroupEvent.OffsetCommit commit ->
                    new Sender(input.group(), GroupEffect.NO_CALL, commit.identity().memberId());
            default -> null;
        };
    }
}
