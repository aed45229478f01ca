// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The member sessions of one classic group, in join order and indexed by member id and instance
/// id.
final class ClassicMemberSessions {

    private Map<String, ClassicMemberSession> byId = new LinkedHashMap<>();
    private final Map<String, String> idByInstance = new TreeMap<>();

    /// The removals since [#byId] was copied, which is the only way to shrink its table.
    private int removals;

    private long sizeBytes;
    private long heapBytes;
    private long revision;

    /// Returns a number that increases whenever a member is added, changed or removed.
    long revision() {
        return revision;
    }

    /// Records the permission that came with a member's join.
    void setMayDescribe(ClassicMemberSession session, Predicate<String> mayDescribe) {
        if (session.setMayDescribe(mayDescribe)) {
            session.setRevision(++revision);
        }
    }

    void add(ClassicMemberSession session) {
        session.setRevision(++revision);
        var member = session.member();
        byId.put(member.memberId(), session);
        if (member.isStatic()) {
            idByInstance.put(member.instanceId(), member.memberId());
        }
        sizeBytes += member.sizeBytes();
        heapBytes += ClassicHeapSizes.ofMember(member);
    }

    void remove(String memberId) {
        @Nullable ClassicMemberSession session = byId.remove(memberId);
        if (++removals > byId.size()) {
            byId = new LinkedHashMap<>(byId);
            removals = 0;
        }
        if (session != null) {
            revision++;
            idByInstance.remove(session.member().instanceId(), memberId);
            sizeBytes -= session.member().sizeBytes();
            heapBytes -= ClassicHeapSizes.ofMember(session.member());
        }
    }

    /// Replaces a session's member data. The member id may change.
    void update(ClassicMemberSession session, ClassicMember next) {
        if (next.equals(session.member())) {
            return;
        }
        boolean isSameId = session.member().memberId().equals(next.memberId());
        if (isSameId) {
            session.setRevision(++revision);
            sizeBytes += next.sizeBytes() - session.member().sizeBytes();
            heapBytes +=
                    ClassicHeapSizes.ofMember(next) - ClassicHeapSizes.ofMember(session.member());
            session.setMember(next);
        } else {
            remove(session.member().memberId());
            session.setMember(next);
            add(session);
        }
    }

    @Nullable ClassicMemberSession find(String memberId) {
        return byId.get(memberId);
    }

    @Nullable ClassicMemberSession findByInstanceId(String instanceId) {
        var memberId = idByInstance.get(instanceId);
        return memberId == null ? null : byId.get(memberId);
    }

    /// Returns a copy of all sessions, so that the caller can remove sessions while iterating.
    List<ClassicMemberSession> all() {
        return List.copyOf(byId.values());
    }

    List<ClassicMember> members() {
        return byId.values().stream().map(ClassicMemberSession::member).toList();
    }

    int size() {
        return byId.size();
    }

    boolean isEmpty() {
        return byId.isEmpty();
    }

    boolean allMatch(Predicate<ClassicMemberSession> predicate) {
        return byId.values().stream().allMatch(predicate);
    }

    /// Returns the monotonic time at which the next session expires.
    long deadlineMs() {
        return byId.values().stream()
                .mapToLong(ClassicMemberSession::sessionDeadlineMs)
                .min()
                .orElse(ClassicMemberSession.NEVER);
    }

    /// Returns the total size of the members' protocol metadata and assignments, in bytes.
    long sizeBytes() {
        return sizeBytes;
    }

    /// Returns the estimated heap size of all members, in bytes.
    long heapBytes() {
        return heapBytes;
    }

    /// Returns the largest rebalance timeout of any member, or 0 if there are no members.
    int rebalanceTimeoutMs() {
        return byId.values().stream()
                .mapToInt(session -> session.member().rebalanceTimeoutMs())
                .max()
                .orElse(0);
    }

    /// Returns whether all members support at least one common protocol out of `protocols`.
    ///
    /// @param excluded the existing session of the joining member, which is ignored; null if it is
    ///   new
    boolean hasCommonProtocol(
            Collection<ClassicProtocol> protocols, @Nullable ClassicMemberSession excluded) {
        return !commonProtocols(protocols, excluded).isEmpty();
    }

    /// Returns the names of those `candidates` that all members except `excluded` support.
    private Set<String> commonProtocols(
            Collection<ClassicProtocol> candidates, @Nullable ClassicMemberSession excluded) {
        var common = candidates.stream().map(ClassicProtocol::name).collect(Collectors.toSet());
        for (var session : byId.values()) {
            if (session != excluded) {
                common = supported(session, common).collect(Collectors.toSet());
            }
        }
        return common;
    }

    /// Returns those of `names` that a member supports, in the order of its preference.
    private static Stream<String> supported(ClassicMemberSession session, Set<String> names) {
        return session.member().protocols().stream()
                .map(ClassicProtocol::name)
                .filter(names::contains);
    }

    /// Returns the protocol that all members support and most prefer. A tie goes to the choice of
    /// the earliest member.
    String selectProtocol() {
        var votes = new LinkedHashMap<String, Integer>();
        var candidates =
                byId.values().stream()
                        .findFirst()
                        .map(session -> session.member().protocols())
                        .orElse(List.of());
        var common = commonProtocols(candidates, null);
        for (var session : byId.values()) {
            supported(session, common)
                    .findFirst()
                    .ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        int maxVotes = votes.values().stream().mapToInt(Integer::intValue).max().orElse(0);
        return votes.entrySet().stream()
                .filter(vote -> vote.getValue() == maxVotes)
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse("");
    }
}
