// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.classic.core;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/// The members of a group, in the order in which they came.
final class Seats {

    private final Map<String, Seat> byId = new LinkedHashMap<>();
    private final Map<String, String> idByInstance = new HashMap<>();
    private long bytes;
    private long heapBytes;

    void add(Seat seat) {
        var member = seat.member();
        byId.put(member.memberId(), seat);
        if (member.isStatic()) {
            idByInstance.put(member.instanceId(), member.memberId());
        }
        bytes += member.bytes();
        heapBytes += ClassicHeapSizes.ofMember(member);
    }

    void remove(String memberId) {
        @Nullable Seat seat = byId.remove(memberId);
        if (seat != null) {
            idByInstance.remove(seat.member().instanceId(), memberId);
            bytes -= seat.member().bytes();
            heapBytes -= ClassicHeapSizes.ofMember(seat.member());
        }
    }

    /// A member says something else about itself. Its id may be another one.
    void change(Seat seat, ClassicMember next) {
        boolean isSameId = seat.member().memberId().equals(next.memberId());
        if (isSameId) {
            bytes += next.bytes() - seat.member().bytes();
            heapBytes += ClassicHeapSizes.ofMember(next) - ClassicHeapSizes.ofMember(seat.member());
            seat.become(next);
        } else {
            remove(seat.member().memberId());
            seat.become(next);
            add(seat);
        }
    }

    @Nullable Seat find(String memberId) {
        return byId.get(memberId);
    }

    @Nullable Seat holder(String instanceId) {
        var memberId = idByInstance.get(instanceId);
        return memberId == null ? null : byId.get(memberId);
    }

    /// All of them; a copy, so that they can be removed meanwhile.
    List<Seat> all() {
        return List.copyOf(byId.values());
    }

    List<ClassicMember> members() {
        return byId.values().stream().map(Seat::member).toList();
    }

    int size() {
        return byId.size();
    }

    boolean isEmpty() {
        return byId.isEmpty();
    }

    boolean are(Predicate<Seat> so) {
        return byId.values().stream().allMatch(so);
    }

    /// When the next one is given up if it stays silent.
    long deadlineMs() {
        return byId.values().stream().mapToLong(Seat::silentUntilMs).min().orElse(Seat.NEVER);
    }

    /// What members say about themselves and have to do, together.
    long bytes() {
        return bytes;
    }

    /// The estimated heap of all members, in bytes.
    long heapBytes() {
        return heapBytes;
    }

    /// The longest that a member may take to come back for the next generation.
    int rebalanceTimeoutMs() {
        return byId.values().stream()
                .mapToInt(seat -> seat.member().rebalanceTimeoutMs())
                .max()
                .orElse(0);
    }

    /// Whether somebody new can share work with all others.
    ///
    /// @param self a member that need not be asked, because it is the same program
    boolean areKnownToAll(Collection<ClassicProtocol> protocols, @Nullable Seat self) {
        return protocols.stream().anyMatch(protocol -> isKnown(protocol.name(), self));
    }

    private boolean isKnown(String protocol, @Nullable Seat self) {
        return are(
                seat ->
                        seat == self
                                || seat.member().protocols().stream()
                                        .anyMatch(known -> known.name().equals(protocol)));
    }

    /// The protocol that all members know and most of them prefer. Of equals, the first member's.
    String choose() {
        var votes = new LinkedHashMap<String, Integer>();
        var isCommon = new HashMap<String, Boolean>();
        for (var seat : byId.values()) {
            favourite(seat, isCommon).ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        int most = votes.values().stream().mapToInt(Integer::intValue).max().orElse(0);
        return votes.entrySet().stream()
                .filter(vote -> vote.getValue() == most)
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse("");
    }

    private Optional<String> favourite(Seat seat, Map<String, Boolean> isCommon) {
        return seat.member().protocols().stream()
                .map(ClassicProtocol::name)
                .filter(name -> isCommon.computeIfAbsent(name, each -> isKnown(each, null)))
                .findFirst();
    }
}
