// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// One classic group: members that come together and share work by themselves.
///
/// ```
///   EMPTY ─ join ─▶ GATHERING ─ all are here ─▶ ASSIGNING ─ the leader has assigned ─▶ STABLE
///                       ▲                           │                                    │
///                       └───── somebody comes, goes, or is another than before ──────────┘
/// ```
///
/// Every gathering ends in a new generation. Members hear of it when they next ask for anything,
/// stop their work, and join again.
///
/// **Invariant:** who is not in the present generation commits nothing, and nobody hears of its
/// part of the work before everybody's is written down.
///
/// **Ownership:** not thread-safe; the group's shard drives it.
public final class ClassicGroup {

    /// The leader is told of everybody at once.
    private static final long GROUP_BYTES_MAX = 64L * 1024 * 1024;

    private final ClassicSettings settings;
    private final Assembly assembly;
    private final Seats seats;
    private final OpenIds openIds;

    public ClassicGroup(ClassicSettings settings) {
        this.settings = settings;
        this.assembly = new Assembly(settings);
        this.seats = assembly.seats();
        this.openIds = assembly.openIds();
    }

    /// Takes a member in that an earlier coordinator wrote down.
    public void replay(ClassicMember member) {
        assembly.replay(member);
    }

    /// An earlier coordinator removed a member.
    public void replayRemoved(String memberId) {
        assembly.replayRemoved(memberId);
    }

    /// Takes the generation in that an earlier coordinator wrote down.
    public void replay(Generation last) {
        assembly.replay(last);
    }

    /// Begins to coordinate after a replay.
    ///
    /// @param nowMs monotonic
    public void begin(long nowMs) {
        assembly.resume(nowMs);
    }

    /// Whether nobody is here, or on the way in.
    public boolean isEmpty() {
        return seats.isEmpty() && openIds.isEmpty();
    }

    /// Returns whether the group has members. Clients that only received a member id do not count.
    public boolean hasMembers() {
        return !seats.isEmpty();
    }

    /// Whether there is nothing to remember either.
    public boolean isVoid() {
        return isEmpty() && assembly.generation().equals(Generation.NONE);
    }

    /// Forgets that there ever were members. Only while there are none.
    public void forget(ClassicTurn turn) {
        assembly.forget(turn);
    }

    /// The group as it is now.
    public ClassicSnapshot snapshot() {
        return new ClassicSnapshot(
                assembly.state(),
                assembly.protocolType(),
                assembly.generation(),
                seats.all().stream().map(assembly::seen).toList());
    }

    /// The estimated heap of the members and the generation, in bytes.
    public long heapBytes() {
        return seats.heapBytes()
                + (long) openIds.size() * ClassicHeapSizes.PENDING_ID_BYTES
                + ClassicHeapSizes.ofText(assembly.protocolType())
                + ClassicHeapSizes.ofText(assembly.generation().protocol());
    }

    /// Estimates by how many bytes a join increases [#heapBytes].
    public long growthBytes(ClassicEvent.Joined joined) {
        var member = joined.member();
        var before =
                member.memberId().isEmpty()
                        ? seats.holder(member.instanceId())
                        : seats.find(member.memberId());
        return ClassicHeapSizes.ofJoin(member)
                - (before == null ? 0 : ClassicHeapSizes.ofJoin(before.member()))
                + ClassicHeapSizes.ofText(joined.protocolType())
                - ClassicHeapSizes.ofText(assembly.protocolType());
    }

    /// Estimates by how many bytes a leader's assignments increase [#heapBytes].
    public long growthBytes(ClassicEvent.Synced synced) {
        long bytes = 0;
        for (var assignment : synced.assignments().entrySet()) {
            var seat = seats.find(assignment.getKey());
            if (seat != null) {
                bytes +=
                        ClassicHeapSizes.ofAssignment(assignment.getValue())
                                - ClassicHeapSizes.ofAssignment(seat.member().assignment());
            }
        }
        return bytes;
    }

    /// Reacts to a question.
    ///
    /// @param nowMs monotonic
    public void on(ClassicEvent event, long nowMs, ClassicTurn turn) {
        switch (event) {
            case ClassicEvent.Joined joined -> join(joined, nowMs, turn);
            case ClassicEvent.Synced synced -> sync(synced, nowMs, turn);
            case ClassicEvent.Beat(long call, var who) -> beat(call, who, turn);
            case ClassicEvent.Left(long call, var members) -> leave(call, members, nowMs, turn);
            case ClassicEvent.HungUp(long call) -> hangUp(call, nowMs, turn);
        }
    }

    /// Time has passed.
    ///
    /// @param nowMs monotonic
    public void expire(long nowMs, ClassicTurn turn) {
        assembly.expire(nowMs, turn);
    }

    /// When [#expire] next finds something to do, monotonic; [Long#MAX_VALUE] if never.
    public long deadlineMs() {
        return assembly.deadlineMs();
    }

    /// Why a member may not commit how far it got; empty if it may. To commit is a sign of life.
    public Optional<ClassicRefusal> commits(ClassicEvent.Who who, ClassicTurn turn) {
        var refusal = refusal(who);
        if (refusal.isEmpty() && assembly.state() == ClassicState.ASSIGNING) {
            return Optional.of(ClassicRefusal.REBALANCING);
        }
        var seat = seats.find(who.memberId());
        if (refusal.isEmpty() && seat != null) {
            seat.spoke();
            turn.whenSaid(seat::told);
        }
        return refusal;
    }

    private void join(ClassicEvent.Joined joined, long nowMs, ClassicTurn turn) {
        var member = joined.member();
        boolean isNew = member.memberId().isEmpty() || openIds.take(member.memberId());
        var before =
                member.memberId().isEmpty()
                        ? seats.holder(member.instanceId())
                        : seats.find(member.memberId());
        var refusal =
                (isNew ? Optional.<ClassicRefusal>empty() : stranger(joined))
                        .or(() -> unfit(joined, before));
        if (refusal.isPresent()) {
            refuse(joined.call(), refusal.get(), turn);
        } else if (before == null) {
            enter(joined, nowMs, turn);
        } else if (isNew) {
            replace(before, joined, nowMs, turn);
        } else {
            rejoin(before, joined, nowMs, turn);
        }
    }

    private Optional<ClassicRefusal> stranger(ClassicEvent.Joined joined) {
        var member = joined.member();
        return stranger(new ClassicEvent.Who(member.memberId(), member.instanceId(), 0));
    }

    private Optional<ClassicRefusal> unfit(ClassicEvent.Joined joined, @Nullable Seat before) {
        var member = joined.member();
        boolean isWritable =
                member.protocols().stream()
                        .allMatch(protocol -> member.goingBy(protocol.name()).isWritable());
        if (!isWritable) {
            return Optional.of(ClassicRefusal.TOO_LARGE);
        }
        boolean isFull =
                seats.size() + openIds.size() >= settings.membersMax()
                        || seats.bytes() + member.bytes() > GROUP_BYTES_MAX;
        if (before == null && isFull) {
            return Optional.of(ClassicRefusal.GROUP_FULL);
        }
        boolean isAlone = seats.size() == (before == null ? 0 : 1);
        boolean isOfKind =
                !joined.protocolType().isEmpty()
                        && (isAlone || joined.protocolType().equals(assembly.protocolType()))
                        && seats.areKnownToAll(member.protocols(), before);
        return isOfKind ? Optional.empty() : Optional.of(ClassicRefusal.NO_COMMON_PROTOCOL);
    }

    private void enter(ClassicEvent.Joined joined, long nowMs, ClassicTurn turn) {
        var member = joined.member();
        if (member.memberId().isEmpty() && joined.asksTwice() && !member.isStatic()) {
            openIds.give(joined.newMemberId(), joined.call(), turn);
            return;
        }
        var seat =
                new Seat(member.memberId().isEmpty() ? member.named(joined.newMemberId()) : member);
        seats.add(seat);
        assembly.prolong(nowMs);
        assembly.park(seat, joined, nowMs, turn);
    }

    private void rejoin(Seat seat, ClassicEvent.Joined joined, long nowMs, ClassicTurn turn) {
        var before = seat.member();
        boolean isSame = before.protocols().equals(joined.member().protocols());
        boolean isLost =
                switch (assembly.state()) {
                    case ASSIGNING -> isSame;
                    // A leader that asks again has seen that there is other work.
                    case STABLE -> isSame && !assembly.isLeader(seat);
                    case EMPTY, GATHERING -> false;
                };
        if (isLost) {
            // The answer was, that is.
            assembly.answer(seat, joined.call(), assembly.present(seat), turn);
            return;
        }
        seats.change(seat, joined.member().assigned(before.generation(), before.assignment()));
        assembly.park(seat, joined, nowMs, turn);
    }

    /// A static member is back, as another process. Its part of the work is still its own, unless
    /// the group has to go another way because of it.
    private void replace(Seat seat, ClassicEvent.Joined joined, long nowMs, ClassicTurn turn) {
        var oldId = seat.member().memberId();
        boolean isLeader = assembly.isLeader(seat);
        assembly.replace(seat, joined.member().named(joined.newMemberId()), turn);
        boolean isStaying =
                assembly.state() == ClassicState.STABLE
                        && seats.choose().equals(assembly.generation().protocol());
        if (!isStaying) {
            assembly.park(seat, joined, nowMs, turn);
            return;
        }
        var present = assembly.present(seat);
        if (isLeader) {
            // Who cannot be told to leave the assignment alone must not believe that it leads.
            present = joined.obeysSkipping() ? present.skipping() : present.ledBy(oldId);
        }
        assembly.answer(seat, joined.call(), present, turn);
    }

    private void sync(ClassicEvent.Synced synced, long nowMs, ClassicTurn turn) {
        var refusal = refusal(synced.who());
        var seat = seats.find(synced.who().memberId());
        var generation = assembly.generation();
        boolean isOtherWay =
                isOther(synced.protocolType(), generation.protocolType())
                        || isOther(synced.protocol(), generation.protocol());
        if (refusal.isPresent() || seat == null) {
            refuse(synced.call(), refusal.orElse(ClassicRefusal.UNKNOWN_MEMBER), turn);
            return;
        }
        if (isOtherWay) {
            refuse(synced.call(), ClassicRefusal.NO_COMMON_PROTOCOL, turn);
            return;
        }
        seat.spoke();
        switch (assembly.state()) {
            case EMPTY, GATHERING ->
                    assembly.answer(seat, synced.call(), refused(ClassicRefusal.REBALANCING), turn);
            case ASSIGNING -> {
                assembly.dismiss(seat, ClassicRefusal.REBALANCING, turn);
                seat.sync(synced.call());
                if (assembly.isLeader(seat)) {
                    assembly.assign(synced.assignments(), nowMs, turn);
                }
            }
            case STABLE -> {
                seat.synced();
                assembly.answer(seat, synced.call(), assembly.part(seat), turn);
            }
        }
    }

    private static boolean isOther(String said, String is) {
        return !said.isEmpty() && !said.equals(is);
    }

    private void beat(long call, ClassicEvent.Who who, ClassicTurn turn) {
        var refusal = refusal(who);
        var seat = seats.find(who.memberId());
        if (refusal.isPresent() || seat == null) {
            refuse(call, refusal.orElse(ClassicRefusal.UNKNOWN_MEMBER), turn);
            return;
        }
        seat.spoke();
        boolean isOver = assembly.state() == ClassicState.GATHERING;
        var answer = isOver ? refused(ClassicRefusal.REBALANCING) : new ClassicAnswer.Stays();
        assembly.answer(seat, call, answer, turn);
    }

    private void leave(long call, List<ClassicEvent.Who> members, long nowMs, ClassicTurn turn) {
        int before = seats.size();
        var refusals = new ArrayList<Optional<ClassicRefusal>>();
        members.forEach(who -> refusals.add(remove(who, turn)));
        turn.say(call, new ClassicAnswer.Gone(refusals));
        comeTogether(seats.size() < before, nowMs, turn);
    }

    private Optional<ClassicRefusal> remove(ClassicEvent.Who who, ClassicTurn turn) {
        if (openIds.take(who.memberId())) {
            return Optional.empty();
        }
        boolean isByInstance = who.memberId().isEmpty();
        var seat = isByInstance ? seats.holder(who.instanceId()) : seats.find(who.memberId());
        var refusal = isByInstance ? Optional.<ClassicRefusal>empty() : stranger(who);
        if (refusal.isPresent() || seat == null) {
            return Optional.of(refusal.orElse(ClassicRefusal.UNKNOWN_MEMBER));
        }
        assembly.remove(seat, turn);
        return Optional.empty();
    }

    private void hangUp(long call, long nowMs, ClassicTurn turn) {
        openIds.lose(call);
        int before = seats.size();
        for (var seat : seats.all()) {
            boolean isGone = seat.cameBy(call) && !seat.member().isStatic();
            if (seat.lose(call)) {
                seat.told(nowMs);
            }
            if (isGone) {
                assembly.remove(seat, turn);
            }
        }
        comeTogether(seats.size() < before, nowMs, turn);
    }

    private void comeTogether(boolean areFewer, long nowMs, ClassicTurn turn) {
        if (areFewer) {
            assembly.gather(nowMs, turn);
        } else {
            assembly.beginNext(nowMs, turn);
        }
    }

    /// Why somebody is not heard who says to be in the present generation.
    private Optional<ClassicRefusal> refusal(ClassicEvent.Who who) {
        return stranger(who)
                .or(
                        () ->
                                who.generation() == assembly.generation().number()
                                        ? Optional.empty()
                                        : Optional.of(ClassicRefusal.OLD_GENERATION));
    }

    /// Why somebody is not who it says.
    private Optional<ClassicRefusal> stranger(ClassicEvent.Who who) {
        if (!who.instanceId().isEmpty()) {
            var holder = seats.holder(who.instanceId());
            if (holder == null) {
                return Optional.of(ClassicRefusal.UNKNOWN_MEMBER);
            }
            if (!holder.member().memberId().equals(who.memberId())) {
                return Optional.of(ClassicRefusal.INSTANCE_REPLACED);
            }
        }
        return seats.find(who.memberId()) == null
                ? Optional.of(ClassicRefusal.UNKNOWN_MEMBER)
                : Optional.empty();
    }

    private static ClassicAnswer refused(ClassicRefusal why) {
        return new ClassicAnswer.Refused(why);
    }

    private static void refuse(long call, ClassicRefusal why, ClassicTurn turn) {
        turn.say(call, refused(why));
    }
}
