// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.survey;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.explain.core.ChangeWords;
import dev.weir.broker.group.GroupErrors;
import dev.weir.broker.group.core.GroupRefusal;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.PastChange;
import dev.weir.metadata.record.Author;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/// What the whole cluster is doing, for whoever may know. Any thread.
///
/// Calls throw, or fail with, an [ApiException] when they are refused.
public final class SurveyRoom {

    private final MetadataSource metadata;
    private final Access access;
    private final ClusterSurvey surveys;

    private final Kept<Asked, Changes> changes = new Kept<>();

    private record Asked(ChangeQuestion question, long metadataOffset) {}

    /// @param surveys what the nodes told
    public SurveyRoom(MetadataSource metadata, Access access, ClusterSurvey surveys) {
        this.metadata = metadata;
        this.access = access;
        this.surveys = surveys;
    }

    /// What the nodes told.
    public ClusterSurvey surveys() {
        return surveys;
    }

    /// Names topics.
    public ClusterImage image() {
        return metadata.image();
    }

    public CompletionStage<TopicSearch.Answer> topics(
            TopicSearch.Question question, Caller caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return surveys.newest()
                .thenApply(
                        survey ->
                                TopicSearch.run(
                                        question,
                                        metadata.image(),
                                        survey,
                                        name -> access.mayDescribeTopic(caller, name)));
    }

    public CompletionStage<GroupSearch.Answer> groups(
            GroupSearch.Question question, Caller caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return surveys.newest()
                .thenApply(
                        survey ->
                                GroupSearch.run(
                                        question,
                                        metadata.image(),
                                        survey,
                                        surveys::trend,
                                        name -> access.mayDescribeGroup(caller, name)));
    }

    /// One group.
    public CompletionStage<GroupSearch.Row> group(String name, Caller caller) {
        GroupErrors.requireName(name);
        access.requireGroup(caller, Operation.DESCRIBE, name);
        return surveys.newest()
                .thenCompose(
                        survey ->
                                survey.groups().containsKey(name)
                                        ? CompletableFuture.completedFuture(survey)
                                        : surveys.afresh())
                .thenApply(
                        survey -> {
                            var group = survey.groups().get(name);
                            if (group == null) {
                                throw new ApiException(
                                        GroupErrors.of(GroupRefusal.UNKNOWN_GROUP, name));
                            }
                            return GroupSearch.row(group, metadata.image(), surveys.trend(name));
                        });
    }

    /// Which changes are wanted.
    ///
    /// @param beforeOffset exclusive
    /// @param text that theirs has in it; empty: any
    /// @param untilMs wall time, inclusive
    public record ChangeQuestion(
            long beforeOffset, int max, String text, boolean peopleOnly, long untilMs) {}

    /// A change of the metadata.
    public record Change(long offset, long timeMs, ChangeWords words, Optional<Author> author) {}

    /// @param earliestOffset the first of which anything is known
    public record Changes(List<Change> changes, long earliestOffset) {}

    /// What was changed, the newest first; empty where this node keeps no past: ask a voter.
    public CompletionStage<Optional<Changes>> changes(ChangeQuestion question, Caller caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var asked = new Asked(question, metadata.image().offset());
        var known = changes.find(asked);
        if (known.isPresent()) {
            return CompletableFuture.completedStage(known);
        }
        var part = SearchText.lowerCase("text", question.text);
        return metadata.past(
                history ->
                        changes.keep(
                                asked,
                                new Changes(
                                        history.changes(
                                                question.beforeOffset,
                                                question.max,
                                                change -> change(change, question, part)),
                                        history.earliestOffset())));
    }

    private static Optional<Change> change(
            PastChange change, ChangeQuestion question, String part) {
        if (change.timeMs() > question.untilMs
                || (question.peopleOnly && change.batch().author().isEmpty())) {
            return Optional.empty();
        }
        return ChangeWords.of(change)
                .filter(words -> words.text().toLowerCase(Locale.ROOT).contains(part))
                .map(
                        words ->
                                new Change(
                                        change.offset(),
                                        change.timeMs(),
                                        words,
                                        change.batch().author()));
    }

    /// Node ids of those that keep the past.
    public List<Integer> voters() {
        return metadata.status().voters().stream()
                .map(voter -> voter.nodeId())
                .collect(Collectors.toList());
    }
}
