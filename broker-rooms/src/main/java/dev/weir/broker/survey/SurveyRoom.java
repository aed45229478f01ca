// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.survey;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.explain.core.ChangeWords;
import dev.weir.broker.explain.core.ClusterHealth;
import dev.weir.broker.explain.core.StopAdvice;
import dev.weir.broker.group.GroupErrors;
import dev.weir.broker.group.core.GroupRefusal;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.survey.core.GroupLag;
import dev.weir.broker.survey.core.NodeReport.Machine;
import dev.weir.broker.survey.core.Survey;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.PastChange;
import dev.weir.metadata.record.Author;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/// What the whole cluster is doing, for whoever may know. Any thread.
///
/// Calls throw, or fail with, an [ApiException] when they are refused.
public final class SurveyRoom {

    /// A node that registered between two looks.
    private static final StopAdvice JUST_CAME = new StopAdvice(true, "it has only just come");

    private final MetadataSource metadata;
    private final Access access;
    private final Incidents incidents;
    private final Judge judge;
    private final ClusterSurvey surveys;

    private final Kept<Moment, ClusterHealth> healths = new Kept<>();
    private final Kept<Moment, Nodes> nodes = new Kept<>();
    private final Kept<Asked, Changes> changes = new Kept<>();

    /// What the cluster's state follows from.
    private record Moment(long surveyedAtMs, long metadataOffset, OptionalInt controller) {}

    private record Asked(ChangeQuestion question, long metadataOffset) {}

    /// @param judge what is wrong
    /// @param surveys what the nodes told
    public SurveyRoom(
            MetadataSource metadata,
            Access access,
            Incidents incidents,
            Judge judge,
            ClusterSurvey surveys) {
        this.metadata = metadata;
        this.access = access;
        this.incidents = incidents;
        this.judge = judge;
        this.surveys = surveys;
    }

    /// Since when what is wrong is so; to be told of changes.
    public Incidents incidents() {
        return incidents;
    }

    /// What the nodes told.
    public ClusterSurvey surveys() {
        return surveys;
    }

    /// Names topics.
    public ClusterImage image() {
        return metadata.image();
    }

    /// The offset is that of what is known to be wrong, which follows the image.
    private Moment moment(Survey survey) {
        return new Moment(survey.atMs(), incidents.offset(), metadata.status().leaderId());
    }

    /// Whether all is well.
    public CompletionStage<ClusterHealth> health(Caller caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return surveys.newest().thenApply(this::health);
    }

    private ClusterHealth health(Survey survey) {
        var moment = moment(survey);
        return healths.find(moment).orElseGet(() -> healths.keep(moment, judge.health(survey)));
    }

    /// What was last seen, for gauges; the next look begins if that is old. Never blocks.
    public ClusterHealth lastHealth() {
        var _ = surveys.newest();
        return health(surveys.last());
    }

    /// How far groups with members are behind, as was last seen.
    public List<GroupLag> lateGroups() {
        return surveys.last().groups().values().stream()
                .filter(group -> group.summary().members() > 0 && group.unread() > 0)
                .toList();
    }

    /// A node.
    ///
    /// @param awaySinceMs wall time; empty if it serves, or if that is not known
    /// @param machine empty if it did not answer
    public record Node(
            BrokerState state,
            OptionalLong awaySinceMs,
            boolean isController,
            boolean isVoter,
            int leaderships,
            int replicas,
            StopAdvice stop,
            Optional<Machine> machine) {}

    /// @param atMs wall time at which they told
    public record Nodes(List<Node> nodes, long atMs) {}

    public CompletionStage<Nodes> nodes(Caller caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return surveys.newest()
                .thenApply(
                        survey -> {
                            var moment = moment(survey);
                            return nodes.find(moment)
                                    .orElseGet(() -> nodes.keep(moment, nodes(survey)));
                        });
    }

    private Nodes nodes(Survey survey) {
        var image = metadata.image();
        var status = metadata.status();
        var voters = status.voters().stream().map(voter -> voter.nodeId()).toList();
        var stops = judge.stops(survey, voters);
        var leaderships = new HashMap<Integer, Integer>();
        var replicas = new HashMap<Integer, Integer>();
        for (var topic : image.topics().all()) {
            for (var partition : topic.partitions()) {
                partition.leader().ifPresent(id -> leaderships.merge(id, 1, Integer::sum));
                partition.replicas().forEach(id -> replicas.merge(id, 1, Integer::sum));
            }
        }
        var nodes =
                image.brokers().all().stream()
                        .map(
                                broker -> {
                                    int id = broker.nodeId();
                                    return new Node(
                                            broker,
                                            incidents.awaySince(id),
                                            status.leaderId().isPresent()
                                                    && status.leaderId().getAsInt() == id,
                                            voters.contains(id),
                                            leaderships.getOrDefault(id, 0),
                                            replicas.getOrDefault(id, 0),
                                            stops.getOrDefault(id, JUST_CAME),
                                            Optional.ofNullable(survey.nodes().get(id))
                                                    .map(report -> report.machine()));
                                })
                        .toList();
        return new Nodes(nodes, survey.atMs());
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
