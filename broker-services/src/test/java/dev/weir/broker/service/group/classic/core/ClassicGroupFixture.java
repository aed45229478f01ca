// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Drives a [ClassicGroup] with a manual clock and an in-memory log that commits records
/// immediately.
final class ClassicGroupFixture implements ClassicGroupOutput {

    static final ClassicGroupSettings SETTINGS = new ClassicGroupSettings(500, 3_000, 10);
    static final int SESSION_MS = 10_000;
    static final int REBALANCE_MS = 60_000;

    final List<Consumer<ClassicGroup>> log = new ArrayList<>();
    final Map<Long, ClassicResponse> responses = new HashMap<>();
    private final List<LongConsumer> afterCommitTasks = new ArrayList<>();
    ClassicGroup group = new ClassicGroup(SETTINGS, () -> false);
    long nowMs = 1_000;
    private long lastCallId;
    private int lastMemberId;

    @Override
    public void save(ClassicMember member) {
        log.add(group -> group.replay(member));
    }

    @Override
    public void remove(String memberId) {
        log.add(group -> group.replayRemoved(memberId));
    }

    @Override
    public void save(Generation generation) {
        log.add(group -> group.replay(generation));
    }

    @Override
    public void respond(long callId, ClassicResponse response) {
        if (responses.put(callId, response) != null) {
            throw new AssertionError("duplicate response to call " + callId);
        }
    }

    @Override
    public void afterCommit(LongConsumer task) {
        afterCommitTasks.add(task);
    }

    private void runAfterCommitTasks() {
        var tasks = List.copyOf(afterCommitTasks);
        afterCommitTasks.clear();
        tasks.forEach(task -> task.accept(nowMs));
    }

    void handle(ClassicRequest event) {
        group.handle(event, nowMs, this);
        runAfterCommitTasks();
    }

    void advanceTime(long ms) {
        nowMs += ms;
        group.expire(nowMs, this);
        runAfterCommitTasks();
    }

    /// Simulates a coordinator failover: truncates the log to its first `records` records and
    /// replays them into a new group.
    void failOver(int records) {
        log.subList(records, log.size()).clear();
        group = new ClassicGroup(SETTINGS, () -> false);
        log.forEach(record -> record.accept(group));
        group.onLoaded(nowMs);
    }

    /// Returns a member that supports the given protocols.
    static ClassicMember member(String memberId, String instanceId, String... protocols) {
        var known = new ArrayList<ClassicProtocol>();
        for (var protocol : protocols) {
            known.add(new ClassicProtocol(protocol, bytes("I know " + protocol)));
        }
        return new ClassicMember(
                memberId,
                instanceId,
                "test",
                "localhost",
                SESSION_MS,
                REBALANCE_MS,
                known,
                0,
                OpaqueBytes.EMPTY);
    }

    static OpaqueBytes bytes(String text) {
        return OpaqueBytes.of(text.getBytes(java.nio.charset.StandardCharsets.UTF_8));
    }

    /// Sends a join request.
    ///
    /// @return the ID of the call
    long join(ClassicMember member) {
        return join(member, "consumer", false);
    }

    long join(ClassicMember member, String type, boolean requiresKnownMemberId) {
        long callId = ++lastCallId;
        handle(
                new ClassicRequest.Join(
                        callId,
                        "m" + (++lastMemberId),
                        member,
                        type,
                        requiresKnownMemberId,
                        true,
                        _ -> true));
        return callId;
    }

    long join(String memberId) {
        return join(member(memberId, "", "range"));
    }

    long sync(ClassicResponse.Joined joined, Map<String, OpaqueBytes> assignments) {
        long callId = ++lastCallId;
        var identity =
                new ClassicRequest.MemberIdentity(
                        joined.memberId(), "", joined.generation().number());
        handle(new ClassicRequest.Sync(callId, identity, "", "", assignments));
        return callId;
    }

    ClassicResponse heartbeat(ClassicResponse.Joined joined) {
        return heartbeat(joined.memberId(), "", joined.generation().number());
    }

    ClassicResponse heartbeat(String memberId, String instanceId, int generation) {
        long callId = ++lastCallId;
        handle(
                new ClassicRequest.Heartbeat(
                        callId,
                        new ClassicRequest.MemberIdentity(memberId, instanceId, generation)));
        return responses.get(callId);
    }

    ClassicResponse leave(String memberId) {
        long callId = ++lastCallId;
        handle(
                new ClassicRequest.Leave(
                        callId, List.of(new ClassicRequest.MemberIdentity(memberId, "", 0))));
        return responses.get(callId);
    }

    void closeConnection(long callId) {
        handle(new ClassicRequest.ConnectionClosed(callId));
    }

    Optional<ClassicGroupError> commit(String memberId, int generation) {
        var error =
                group.validateCommit(
                        new ClassicRequest.MemberIdentity(memberId, "", generation), this);
        runAfterCommitTasks();
        return error;
    }

    ClassicResponse.Joined joinResponse(long callId) {
        if (responses.get(callId) instanceof ClassicResponse.Joined joined) {
            return joined;
        }
        throw new AssertionError("call " + callId + " got " + responses.get(callId));
    }

    /// Returns whether the call has not received a response yet.
    boolean isPending(long callId) {
        return !responses.containsKey(callId);
    }

    /// Sends a sync request for each completed join. The group leader gives each member its own ID
    /// as its assignment.
    ///
    /// @param joins the call IDs of the join requests
    void assign(long... joins) {
        for (long callId : joins) {
            var joined = joinResponse(callId);
            var assignments = new HashMap<String, OpaqueBytes>();
            joined.members()
                    .forEach(each -> assignments.put(each.memberId(), bytes(each.memberId())));
            sync(joined, assignments);
        }
    }

    ClassicGroupState state() {
        return group.snapshot().state();
    }

    static ClassicResponse rejected(ClassicGroupError error) {
        return new ClassicResponse.Rejected(error);
    }
}
