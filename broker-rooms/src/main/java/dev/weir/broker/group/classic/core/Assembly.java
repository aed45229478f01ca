// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Brings a group's members together, generation after generation, and has written down who does
/// what.
final class Assembly {

    private final ClassicSettings settings;
    private final Seats seats = new Seats();
    private final OpenIds openIds;

    /// Ids of the members in the log.
    private final Set<String> written = new HashSet<>();

    private ClassicState state = ClassicState.EMPTY;
    private Generation generation = Generation.NONE;
    private String protocolType = "";

    /// While members gather: the next generation begins not before, and not after.
    private long quietAtMs;

    private long gatherUntilMs = Seat.NEVER;

    /// Who has not asked for its part by then is removed.
    private long syncUntilMs = Seat.NEVER;

    Assembly(ClassicSettings settings) {
        this.settings = settings;
        this.openIds = new OpenIds(settings.openIdMs());
    }

    Seats seats() {
        return seats;
    }

    OpenIds openIds() {
        return openIds;
    }

    ClassicState state() {
        return state;
    }

    Generation generation() {
        return generation;
    }

    /// What kind of programs the members are.
    String protocolType() {
        return protocolType;
    }

    void replay(ClassicMember member) {
        replayRemoved(member.memberId());
        written.add(member.memberId());
        seats.add(new Seat(member));
    }

    void replayRemoved(String memberId) {
        written.remove(memberId);
        seats.remove(memberId);
    }

    void replay(Generation last) {
        generation = last;
        protocolType = last.protocolType();
    }

    /// Goes on after a replay: everybody has the time of its session to be heard of.
    void resume(long nowMs) {
        seats.all().forEach(seat -> seat.told(nowMs));
        boolean isWhole =
                seats.size() == generation.members()
                        && seats.are(seat -> seat.member().generation() == generation.number());
        if (seats.isEmpty()) {
            state = ClassicState.EMPTY;
        } else if (isWhole) {
            state = ClassicState.STABLE;
        } else {
            // The next one was written down in part, so nobody has heard of it.
            state = ClassicState.GATHERING;
            quietAtMs = nowMs;
            gatherUntilMs = nowMs + seats.rebalanceTimeoutMs();
        }
    }

    void forget(ClassicTurn turn) {
        protocolType = "";
        if (!generation.equals(Generation.NONE)) {
            generation = Generation.NONE;
            turn.save(generation);
        }
    }

    boolean isLeader(Seat seat) {
        return seat.member().memberId().equals(generation.leaderId());
    }

    /// Answers a member, whose silence counts from when it hears that.
    void answer(Seat seat, long call, ClassicAnswer answer, ClassicTurn turn) {
        seat.owed();
        turn.say(call, answer);
        turn.whenSaid(seat::told);
    }

    /// Nobody waits for what the member asked before.
    void dismiss(Seat seat, ClassicRefusal why, ClassicTurn turn) {
        if (seat.hasJoined()) {
            turn.say(seat.takeJoin(), new ClassicAnswer.Refused(why));
        }
        if (seat.isSyncing()) {
            turn.say(seat.takeSync(), new ClassicAnswer.Refused(why));
        }
    }

    void remove(Seat seat, ClassicTurn turn) {
        dismiss(seat, ClassicRefusal.UNKNOWN_MEMBER, turn);
        seats.remove(seat.member().memberId());
    }

    /// A member waits for the next generation.
    void park(Seat seat, ClassicEvent.Joined joined, long nowMs, ClassicTurn turn) {
        dismiss(seat, ClassicRefusal.REBALANCING, turn);
        protocolType = joined.protocolType();
        seat.join(joined.call());
        gather(nowMs, turn);
    }

    /// Somebody new is here: others who start with it may be on their way.
    void prolong(long nowMs) {
        if (state == ClassicState.GATHERING && quietAtMs > nowMs) {
            quietAtMs = Math.min(nowMs + settings.gatheringMs(), gatherUntilMs);
        }
    }

    /// The group needs a new generation.
    void gather(long nowMs, ClassicTurn turn) {
        if (state != ClassicState.GATHERING) {
            for (var seat : seats.all()) {
                if (seat.isSyncing()) {
                    var refused = new ClassicAnswer.Refused(ClassicRefusal.REBALANCING);
                    answer(seat, seat.takeSync(), refused, turn);
                }
            }
            gatherUntilMs = nowMs + seats.rebalanceTimeoutMs();
            quietAtMs =
                    state == ClassicState.EMPTY
                            ? Math.min(nowMs + settings.gatheringMs(), gatherUntilMs)
                            : nowMs;
            syncUntilMs = Seat.NEVER;
            state = ClassicState.GATHERING;
        }
        beginNext(nowMs, turn);
    }

    /// Begins the next generation if all are here, or those who are not had time enough.
    void beginNext(long nowMs, ClassicTurn turn) {
        if (state != ClassicState.GATHERING || nowMs < nextAtMs()) {
            return;
        }
        for (var seat : seats.all()) {
            if (!seat.hasJoined() && !seat.member().isStatic()) {
                remove(seat, turn);
            }
        }
        var joined = seats.all().stream().filter(Seat::hasJoined).toList();
        if (seats.isEmpty()) {
            end(turn);
        } else if (joined.isEmpty()) {
            // Only static ones, who are given up when their sessions end.
            gatherUntilMs = nowMs + seats.rebalanceTimeoutMs();
        } else {
            begin(joined, turn);
        }
    }

    /// When the next generation begins, if nothing happens until then.
    private long nextAtMs() {
        return openIds.isEmpty() && seats.are(Seat::hasJoined)
                ? Math.min(quietAtMs, gatherUntilMs)
                : gatherUntilMs;
    }

    private void begin(List<Seat> joined, ClassicTurn turn) {
        int number = generation.number() + 1;
        var leader = joined.stream().filter(this::isLeader).findFirst().orElse(joined.getFirst());
        generation =
                new Generation(
                        number,
                        protocolType,
                        seats.choose(),
                        leader.member().memberId(),
                        seats.size());
        state = ClassicState.ASSIGNING;
        for (var seat : joined) {
            seat.isToSync();
            answer(seat, seat.takeJoin(), present(seat), turn);
        }
        int timeoutMs = seats.rebalanceTimeoutMs();
        turn.whenSaid(
                nowMs -> {
                    if (generation.number() == number && state != ClassicState.GATHERING) {
                        syncUntilMs = nowMs + timeoutMs;
                    }
                });
    }

    /// The last one has gone.
    private void end(ClassicTurn turn) {
        state = ClassicState.EMPTY;
        if (!generation.equals(Generation.NONE)) {
            generation = new Generation(generation.number() + 1, protocolType, "", "", 0);
            write(turn);
        }
    }

    /// The present generation, as a member has to know it.
    ClassicAnswer.Joined present(Seat seat) {
        return new ClassicAnswer.Joined(
                generation,
                seat.member().memberId(),
                generation.leaderId(),
                false,
                isLeader(seat) ? seats.members() : List.of());
    }

    /// The leader has shared the work out.
    void assign(Map<String, Opaque> assignments, long nowMs, ClassicTurn turn) {
        var members = seats.all();
        for (var seat : members) {
            var part = assignments.getOrDefault(seat.member().memberId(), Opaque.EMPTY);
            seats.change(seat, seat.member().assigned(generation.number(), part));
        }
        boolean isTooLarge =
                !seats.are(seat -> seat.member().goingBy(generation.protocol()).isWritable());
        if (isTooLarge) {
            members.forEach(seat -> dismiss(seat, ClassicRefusal.TOO_LARGE, turn));
            gather(nowMs, turn);
            return;
        }
        state = ClassicState.STABLE;
        write(turn);
        for (var seat : members) {
            if (seat.isSyncing()) {
                answer(seat, seat.takeSync(), part(seat), turn);
            }
        }
    }

    /// What a member has to do.
    ClassicAnswer part(Seat seat) {
        return new ClassicAnswer.Synced(generation, seat.member().assignment());
    }

    private void write(ClassicTurn turn) {
        for (var memberId : List.copyOf(written)) {
            if (seats.find(memberId) == null) {
                written.remove(memberId);
                turn.remove(memberId);
            }
        }
        seats.all().forEach(seat -> write(seat, turn));
        turn.save(generation);
    }

    private void write(Seat seat, ClassicTurn turn) {
        written.add(seat.member().memberId());
        turn.save(seat.member().goingBy(generation.protocol()));
    }

    /// Another process has a member's place and its part of the work.
    void replace(Seat seat, ClassicMember next, ClassicTurn turn) {
        var before = seat.member();
        dismiss(seat, ClassicRefusal.INSTANCE_REPLACED, turn);
        boolean isLeader = isLeader(seat);
        seats.change(seat, next.assigned(before.generation(), before.assignment()));
        if (isLeader) {
            generation = generation.ledBy(next.memberId());
        }
        if (state == ClassicState.STABLE) {
            written.remove(before.memberId());
            turn.remove(before.memberId());
            write(seat, turn);
            turn.save(generation);
        }
    }

    /// A member as others see it.
    ClassicSnapshot.Member seen(Seat seat) {
        boolean isMissing = state == ClassicState.GATHERING && !seat.hasJoined();
        long untilMs = isMissing ? gatherUntilMs : seat.owesSync() ? syncUntilMs : Seat.NEVER;
        return new ClassicSnapshot.Member(seat.member(), isMissing || seat.owesSync(), untilMs);
    }

    /// Time has passed.
    void expire(long nowMs, ClassicTurn turn) {
        openIds.expire(nowMs);
        boolean isLate = nowMs >= syncUntilMs;
        if (isLate) {
            syncUntilMs = Seat.NEVER;
        }
        boolean isSmaller = false;
        for (var seat : seats.all()) {
            if (nowMs >= seat.silentUntilMs() || (isLate && seat.owesSync())) {
                remove(seat, turn);
                isSmaller = true;
            }
        }
        if (isSmaller) {
            gather(nowMs, turn);
        } else {
            beginNext(nowMs, turn);
        }
    }

    /// When [#expire] next finds something to do, monotonic; [Long#MAX_VALUE] if never.
    long deadlineMs() {
        long deadlineMs = Math.min(openIds.deadlineMs(), seats.deadlineMs());
        if (state == ClassicState.GATHERING) {
            deadlineMs = Math.min(deadlineMs, nextAtMs());
        }
        return Math.min(deadlineMs, syncUntilMs);
    }
}
