// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.group.classic.core.ClassicAnswer;
import dev.weir.broker.group.classic.core.ClassicEvent;
import dev.weir.broker.group.classic.core.ClassicRefusal;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.PartitionKey;
import dev.weir.broker.security.TopicKey;
import dev.weir.common.TopicIdPartition;

import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Members that have no stream, and ask; and programs that read for a group without being members.
/// They ask the node that coordinates their group: [#coordinator].
///
/// All calls throw an [ApiException] where the caller may not, or the group can have no such name.
/// What is asked of another node than the coordinator is refused, never forwarded.
///
/// **Threading:** any thread may call; answers come on the coordinators' thread, which must not be
/// held up.
public final class Memberships {

    private final GroupRoutes routes;
    private final PartitionRouter router;
    private final CoordinatorCalls calls;

    public Memberships(GroupRoutes routes, PartitionRouter router) {
        this.routes = routes;
        this.router = router;
        this.calls = new CoordinatorCalls(routes);
    }

    /// What becomes of an answer to a commit.
    public sealed interface CommitAnswer {

        /// Stored, but for some.
        ///
        /// @param refused why, by partition; errors with the same reason may share one message
        record Taken(Map<PartitionKey, ApiError> refused) implements CommitAnswer {}

        /// Nothing is stored.
        ///
        /// @param invalid partitions that failed validation, with their own errors
        record Refused(ClassicRefusal why, Map<PartitionKey, ApiError> invalid)
                implements CommitAnswer {}
    }

    /// The node that coordinates a group, which may be new.
    ///
    /// @return fails with an [ApiException], `NOT_COORDINATOR`, while there is none
    public CompletionStage<Integer> coordinator(String group, Caller caller) {
        require(group, Operation.DESCRIBE, caller);
        return routes.partition(group)
                .thenApply(
                        id ->
                                routes.metadata()
                                        .image()
                                        .topics()
                                        .partition(id)
                                        .flatMap(
                                                state ->
                                                        state.leader().stream().boxed().findFirst())
                                        .orElseThrow(
                                                () ->
                                                        new ApiException(
                                                                GroupErrors.notCoordinator(
                                                                        group))));
    }

    /// Asks to be in a classic group's next generation. The answer may take as long as the slowest
    /// member.
    ///
    /// @param question made for the call's number
    /// @param onceCut is given what to do when the caller's connection ends, however late: nobody
    ///   waits then for a member that cannot have heard of its membership
    public CompletionStage<ClassicAnswer> join(
            String group,
            LongFunction<ClassicEvent.Joined> question,
            Caller caller,
            Consumer<Runnable> onceCut) {
        require(group, Operation.READ, caller);
        long number = routes.coordinators().newNumber();
        var answer = ask(group, question.apply(number));
        onceCut.accept(
                () -> {
                    var _ = ask(group, new ClassicEvent.HungUp(number));
                });
        return answer;
    }

    /// Asks a classic group anything else.
    ///
    /// @param question made for the call's number
    public CompletionStage<ClassicAnswer> ask(
            String group, LongFunction<ClassicEvent> question, Caller caller) {
        require(group, Operation.READ, caller);
        return ask(group, question.apply(routes.coordinators().newNumber()));
    }

    private CompletableFuture<ClassicAnswer> ask(String group, ClassicEvent question) {
        return calls.ask(
                        group,
                        question.call(),
                        new GroupEvent.Classic(question),
                        effect -> ((GroupEffect.ClassicAnswered) effect).answer())
                .exceptionally(_ -> new ClassicAnswer.Refused(ClassicRefusal.NOT_COORDINATOR));
    }

    /// A heartbeat of a member whose partitions the coordinator assigns.
    ///
    /// @param beat made for the call's number
    /// @return empty if the member must repeat the heartbeat with the partitions that it owns;
    ///   fails with an [ApiException]
    public CompletionStage<Optional<GroupEffect.BeatAnswered>> beat(
            String group, LongFunction<GroupEvent> beat, Caller caller) {
        require(group, Operation.READ, caller);
        return calls.ask(
                group,
                beat,
                effect ->
                        effect instanceof GroupEffect.BeatAnswered answer
                                ? Optional.of(answer)
                                : Optional.empty());
    }

    /// Such a member goes.
    ///
    /// @param instanceId empty if the request has none
    /// @param isComingBack whether its partitions wait for it
    /// @return fails with an [ApiException]
    public CompletionStage<Void> part(
            String group, String memberId, String instanceId, boolean isComingBack, Caller caller) {
        require(group, Operation.READ, caller);
        return calls.ask(
                group,
                number -> new GroupEvent.Parted(number, memberId, instanceId, isComingBack),
                _ -> null);
    }

    /// Somebody got so far: a member of either kind, or a program that reads for a group without
    /// members.
    ///
    /// @param who a generation below 0 marks a commit from outside the group
    /// @param supportsMemberEpoch whether the generation may be a member epoch (KIP-848)
    public CompletionStage<CommitAnswer> commit(
            String group,
            ClassicEvent.Who who,
            boolean supportsMemberEpoch,
            Collection<GroupAdmin.OffsetToSet> wanted,
            Caller caller) {
        require(group, Operation.READ, caller);
        var refused = new LinkedHashMap<PartitionKey, ApiError>();
        var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
        // A message for each rejected partition would take many times the size of the request.
        var firstErrors = new EnumMap<ErrorReason, ApiError>(ErrorReason.class);
        var keys = new HashMap<PartitionKey, TopicIdPartition>();
        for (var each : wanted) {
            try {
                var topic = router.topic(each.partition().topic(), caller, Operation.READ);
                int number = PartitionRouter.partition(topic, each.partition().number());
                GroupErrors.requireMetadata(each.offset().metadata());
                var partition = new TopicIdPartition(topic.topicId(), number);
                offsets.put(partition, each.offset());
                keys.put(each.partition(), partition);
            } catch (ApiException e) {
                refused.put(
                        each.partition(),
                        firstErrors.computeIfAbsent(e.error().reason(), _ -> e.error()));
            }
        }
        return calls.<CommitAnswer>ask(
                        group,
                        number ->
                                new GroupEvent.Progressed(
                                        number, who, offsets, supportsMemberEpoch),
                        effect -> {
                            var taken = (GroupEffect.ProgressTaken) effect;
                            if (taken.why().isPresent()) {
                                return new CommitAnswer.Refused(taken.why().get(), refused);
                            }
                            var rejected = Set.copyOf(taken.refused());
                            keys.forEach(
                                    (key, partition) -> {
                                        if (rejected.contains(partition)) {
                                            refused.put(key, rejection(group, key, partition));
                                        }
                                    });
                            return new CommitAnswer.Taken(refused);
                        })
                .exceptionally(
                        _ -> new CommitAnswer.Refused(ClassicRefusal.NOT_COORDINATOR, refused));
    }

    private ApiError rejection(String group, PartitionKey key, TopicIdPartition partition) {
        if (routes.metadata().image().topics().topic(partition.topicId()).isPresent()) {
            return GroupErrors.notOwner(group);
        }
        return key.topic() instanceof TopicKey.ByName(var name)
                ? TopicErrors.deleted(name)
                : TopicErrors.unknown(partition.topicId());
    }

    private void require(String group, Operation operation, Caller caller) {
        GroupErrors.requireName(group);
        routes.access().requireGroup(caller, operation, group);
    }
}
