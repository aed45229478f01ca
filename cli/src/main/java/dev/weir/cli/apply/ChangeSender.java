// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;

import dev.weir.api.v1.AlterConfigsResponse;
import dev.weir.api.v1.AlterTopicResponse;
import dev.weir.api.v1.CreateTopicResult;
import dev.weir.cli.apply.core.Change;
import dev.weir.cli.apply.core.Plan;
import dev.weir.cli.apply.core.Problem;
import dev.weir.cli.apply.core.SettingsChange;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.client.Admin;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ErrorReasons;
import dev.weir.client.NewTopic;
import dev.weir.client.RetryPolicy;
import dev.weir.client.TopicChange;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Gatherers;

/// Sends the requests that the validation and the execution of a plan have in common, and collects
/// the changes that nodes reject. Thread-safe.
final class ChangeSender {
    /// As many commands as a node passes to the controller for one user at a time.
    private static final int MAX_CONCURRENT_CALLS = 32;

    private static final int MAX_TOPICS_PER_REQUEST = 1_000;

    private final Admin admin;
    private final Plan plan;
    private final boolean allowsKeyRemapping;

    /// A change that a node has refused.
    record Rejection(Change change, ClientException.Rejected cause) {

        Problem toProblem() {
            var hint =
                    cause.reason().equals(ErrorReasons.TOPIC_EXISTS)
                            ? ": check that the user has DESCRIBE on it"
                            : "";
            var summary = ChangeSummary.of(change);
            return new Problem(
                    change.at(),
                    "cannot %s %s: %s%s"
                            .formatted(
                                    summary.action(),
                                    summary.target(),
                                    CliErrorHandler.describe(cause),
                                    hint));
        }
    }

    ChangeSender(Admin admin, Plan plan, boolean allowsKeyRemapping) {
        this.admin = admin;
        this.plan = plan;
        this.allowsKeyRemapping = allowsKeyRemapping;
    }

    /// Returns the results of blocking calls, in order. The first exception cancels the others.
    static <T, R> List<R> concurrently(List<T> items, Function<T, R> call) {
        return items.stream().gather(Gatherers.mapConcurrent(MAX_CONCURRENT_CALLS, call)).toList();
    }

    /// Sends independent changes concurrently, which lets a node combine them into few writes.
    static <T extends Change> List<Rejection> sendEach(List<T> changes, Consumer<T> send) {
        return concurrently(changes, change -> attempt(change, send)).stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /// Sends changes in order, and stops at a rejection, which it attributes to the first change of
    /// the request.
    static <T extends Change> List<Rejection> inBatches(
            List<T> changes, int size, Consumer<List<T>> send) {
        for (var batch : Lists.partition(changes, size)) {
            var rejection = attempt(batch.getFirst(), _ -> send.accept(batch));
            if (rejection.isPresent()) {
                return List.of(rejection.get());
            }
        }
        return List.of();
    }

    /// Sends changes one at a time, and stops at a rejection.
    static <T extends Change> List<Rejection> sendInOrder(List<T> changes, Consumer<T> send) {
        return inBatches(changes, 1, batch -> send.accept(batch.getFirst()));
    }

    static <T extends Change> Optional<Rejection> attempt(T change, Consumer<T> send) {
        try {
            send.accept(change);
            return Optional.empty();
        } catch (ClientException.Rejected e) {
            return Optional.of(new Rejection(change, e));
        }
    }

    /// Creates or validates topics.
    ///
    /// @param adjust returns the settings to send
    List<Rejection> createTopics(
            List<Change.TopicCreation> creations,
            boolean validateOnly,
            UnaryOperator<Map<String, String>> adjust) {
        Function<Change.TopicCreation, NewTopic> toRequest =
                change -> {
                    var topic = change.topic();
                    return new NewTopic(
                            topic.name(),
                            topic.numPartitions(),
                            topic.replicationFactor(),
                            adjust.apply(topic.configs()));
                };
        var rejections = new ArrayList<Rejection>();
        var toRetry = new ArrayList<Change.TopicCreation>();
        for (var batch : Lists.partition(creations, MAX_TOPICS_PER_REQUEST)) {
            List<CreateTopicResult> results;
            try {
                results =
                        admin.createTopics(batch.stream().map(toRequest).toList(), validateOnly)
                                .getTopicsList();
            } catch (ClientException.Rejected e) {
                if (!e.reason().equals(ErrorReasons.ACL_DENIED)) {
                    throw e;
                }
                // Single requests show which topics lack the permission.
                toRetry.addAll(batch);
                continue;
            }
            for (int i = 0; i < batch.size(); i++) {
                if (results.get(i).hasError()) {
                    var error = ClientException.Rejected.of(results.get(i).getError());
                    if (RetryPolicy.isRetriable(error)) {
                        toRetry.add(batch.get(i));
                    } else {
                        rejections.add(new Rejection(batch.get(i), error));
                    }
                }
            }
        }
        rejections.addAll(
                sendEach(
                        toRetry,
                        change -> admin.createTopic(toRequest.apply(change), validateOnly)));
        return rejections;
    }

    /// Returns the cluster's new defaults that a topic inherits after its update.
    ///
    /// A topic and the cluster cannot change atomically, and a mix of old and new values could
    /// delete records that both states keep. The topic therefore gets these defaults as its own
    /// values with its update, until the cluster has them too.
    Map<String, String> interimSettings(Change.TopicUpdate update) {
        return update.settings().isEmpty()
                ? Map.of()
                : Maps.filterKeys(
                        plan.newDefaults(), key -> !update.settings().after().containsKey(key));
    }

    /// Updates a topic, and gives it its [#interimSettings].
    ///
    /// @param isSent selects the keys to set
    AlterTopicResponse updateTopic(
            Change.TopicUpdate update, AlterMode mode, Predicate<String> isSent) {
        var set = update.settings().set();
        set.putAll(interimSettings(update));
        set.keySet().removeIf(isSent.negate());
        var removed =
                update.settings().removed().stream().filter(key -> !set.containsKey(key)).toList();
        int partitions = update.addsPartitions() ? update.partitions() : 0;
        return admin.alterTopic(
                update.topic(),
                new TopicChange(partitions, set, removed).withKeyRemapping(allowsKeyRemapping),
                mode);
    }

    AlterConfigsResponse updateSettings(
            ConfigResource resource, SettingsChange change, AlterMode mode) {
        return admin.alterConfigs(resource, change.set(), change.removed(), mode);
    }
}
