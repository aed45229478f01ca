// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.ClassicProtocol;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.broker.service.group.classic.core.ClassicResponse;
import dev.weir.broker.service.group.classic.core.OpaqueBytes;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.common.TopicIdPartition;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/// A simulated consumer that uses the classic group protocol. It joins, receives its assignment,
/// resumes from the committed offsets, commits, and rejoins on a rebalance.
final class SimClassicMember implements SimulationEngine.Process {

    private static final int SESSION_MS = 2_000;
    private static final int REBALANCE_MS = 1_500;

    private static final int REQUEST_TIMEOUT_MS = 2_500;

    private final ClassicGroupSimulation simulation;
    private final SimulationEngine engine;
    private final String name;
    private final Map<Integer, Long> positions = new TreeMap<>();
    private long runId;
    private long startCount;
    private long pausedUntilMs;
    private String memberId = "";
    private int generation;

    /// Whether the member has received its assignment, which can be empty.
    private boolean isAssigned;

    /// Increases with each join, sync or offset fetch, so that responses to earlier requests are
    /// ignored.
    private long attempt;

    SimClassicMember(ClassicGroupSimulation simulation, String name) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.name = name;
    }

    @Override
    public long runId() {
        return runId;
    }

    @Override
    public long pausedUntilMs() {
        return pausedUntilMs;
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }

    int generation() {
        return generation;
    }

    Set<Integer> partitions() {
        return positions.keySet();
    }

    void start() {
        if (runId == 0) {
            runId = ++startCount;
            memberId = "";
            join();
            engine.scheduleOn(this, 100, "work", this::work);
        }
    }

    void crash() {
        if (runId > 0) {
            simulation.counters().crashes++;
            runId = 0;
            pausedUntilMs = 0;
            revoke();
            engine.schedule(engine.nextInt(2_000), "start", this::start);
        }
    }

    void pause(int ms) {
        pausedUntilMs = engine.nowMs() + ms;
    }

    void heal() {
        pausedUntilMs = 0;
        engine.resume(this);
    }

    private void revoke() {
        isAssigned = false;
        positions.clear();
    }

    private void join() {
        revoke();
        long currentAttempt = ++attempt;
        var self =
                new ClassicMember(
                        memberId,
                        "",
                        name,
                        "",
                        SESSION_MS,
                        REBALANCE_MS,
                        List.of(new ClassicProtocol("any", OpaqueBytes.EMPTY)),
                        0,
                        OpaqueBytes.EMPTY);
        long call =
                simulation.send(
                        this,
                        number ->
                                new GroupEvent.Classic(
                                        new ClassicRequest.Join(
                                                number,
                                                name + "." + startCount + "." + number,
                                                self,
                                                "sim",
                                                true,
                                                true,
                                                _ -> true)),
                        effect -> {
                            if (attempt == currentAttempt) {
                                onJoinResponse(((GroupEffect.ClassicReply) effect).response());
                            }
                        });
        engine.scheduleOn(
                this,
                REQUEST_TIMEOUT_MS,
                "join timeout",
                () -> {
                    if (attempt == currentAttempt) {
                        simulation.send(
                                this,
                                _ ->
                                        new GroupEvent.Classic(
                                                new ClassicRequest.ConnectionClosed(call)),
                                _ -> {});
                        join();
                    }
                });
    }

    private void onJoinResponse(ClassicResponse response) {
        switch (response) {
            case ClassicResponse.MemberIdRequired(var assignedId) -> {
                memberId = assignedId;
                join();
            }
            case ClassicResponse.Joined joined -> {
                generation = joined.generation().number();
                sync(assignPartitions(joined));
            }
            case ClassicResponse.Rejected(var reason) -> rejoinLater(reason);
            default ->
                    throw new IllegalStateException(
                            "unexpected response to JoinGroup: " + response);
        }
    }

    private void rejoinLater(ClassicGroupError reason) {
        revoke();
        if (reason == ClassicGroupError.UNKNOWN_MEMBER) {
            memberId = "";
        }
        long currentAttempt = ++attempt;
        engine.scheduleOn(
                this,
                // Long enough for the member's last commit to arrive.
                40,
                "rejoin",
                () -> {
                    if (attempt == currentAttempt) {
                        join();
                    }
                });
    }

    private static Map<String, OpaqueBytes> assignPartitions(ClassicResponse.Joined joined) {
        var assignments = new HashMap<String, OpaqueBytes>();
        int members = joined.members().size();
        for (int i = 0; i < members; i++) {
            var assignment =
                    new byte[(ClassicGroupSimulation.PARTITIONS - i + members - 1) / members];
            for (int k = 0; k < assignment.length; k++) {
                assignment[k] = (byte) (i + k * members);
            }
            assignments.put(joined.members().get(i).memberId(), OpaqueBytes.of(assignment));
        }
        return assignments;
    }

    private ClassicRequest.MemberIdentity identity() {
        return new ClassicRequest.MemberIdentity(memberId, "", generation);
    }

    private void sync(Map<String, OpaqueBytes> assignments) {
        long currentAttempt = ++attempt;
        var identity = identity();
        simulation.send(
                this,
                number ->
                        new GroupEvent.Classic(
                                new ClassicRequest.Sync(number, identity, "", "", assignments)),
                effect -> {
                    if (attempt != currentAttempt) {
                        return;
                    }
                    switch (((GroupEffect.ClassicReply) effect).response()) {
                        case ClassicResponse.Synced(_, var assignment) -> fetchOffsets(assignment);
                        case ClassicResponse.Rejected(var reason) -> rejoinLater(reason);
                        default ->
                                throw new IllegalStateException(
                                        "unexpected response to SyncGroup: " + effect);
                    }
                });
        engine.scheduleOn(
                this,
                REQUEST_TIMEOUT_MS,
                "sync timeout",
                () -> {
                    if (attempt == currentAttempt) {
                        join();
                    }
                });
    }

    /// Fetches the committed offsets and starts reading from them.
    private void fetchOffsets(OpaqueBytes assignment) {
        long currentAttempt = ++attempt;
        simulation.send(
                this,
                GroupEvent.OffsetFetch::new,
                effect -> {
                    if (attempt == currentAttempt) {
                        var offsets = ((GroupEffect.OffsetFetchResponse) effect).offsets();
                        for (byte partition : assignment.toByteArray()) {
                            var known = offsets.get(ClassicGroupSimulation.partition(partition));
                            positions.put((int) partition, known == null ? 0 : known.offset());
                        }
                        isAssigned = true;
                        attempt++;
                    }
                });
        engine.scheduleOn(
                this,
                500,
                "offset fetch timeout",
                () -> {
                    if (attempt == currentAttempt) {
                        fetchOffsets(assignment);
                    }
                });
    }

    private void commit(
            ClassicRequest.MemberIdentity identity,
            SortedMap<TopicIdPartition, CommittedOffset> offsets) {
        simulation.send(
                this,
                number -> new GroupEvent.OffsetCommit(number, identity, offsets),
                effect -> {
                    if (((GroupEffect.OffsetCommitResponse) effect).error().isPresent()) {
                        simulation.counters().rejected++;
                    }
                });
    }

    /// Advances the positions, commits them and sends a heartbeat.
    private void work() {
        engine.scheduleOn(this, 60 + engine.nextInt(100), "work", this::work);
        long currentAttempt = attempt;
        var identity = identity();
        if (isAssigned) {
            positions.replaceAll((_, position) -> position + 1 + engine.nextInt(9));
            var offsets = new TreeMap<TopicIdPartition, CommittedOffset>();
            positions.forEach(
                    (partition, position) ->
                            offsets.put(
                                    ClassicGroupSimulation.partition(partition),
                                    new CommittedOffset(position, identity.toString(), 0)));
            if (engine.chance(60)) {
                // Simulate a stalled connection: the commit arrives after the member has changed
                // generation.
                engine.scheduleOn(
                        this,
                        200 + engine.nextInt(1_500),
                        "late commit",
                        () -> {
                            if (generation != identity.generation()) {
                                commit(identity, offsets);
                            }
                        });
            } else {
                commit(identity, offsets);
            }
            simulation.send(
                    this,
                    number ->
                            new GroupEvent.Classic(new ClassicRequest.Heartbeat(number, identity)),
                    effect -> {
                        boolean isRejected =
                                ((GroupEffect.ClassicReply) effect).response()
                                        instanceof ClassicResponse.Rejected;
                        if (isRejected && attempt == currentAttempt) {
                            rejoinLater(
                                    ((ClassicResponse.Rejected)
                                                    ((GroupEffect.ClassicReply) effect).response())
                                            .error());
                        }
                    });
        }
    }
}
