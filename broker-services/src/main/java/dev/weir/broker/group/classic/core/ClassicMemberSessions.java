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
final class ClassicMemberSessions {

    private final Map<String, ClassicMemberSession> byId = new LinkedHashMap<>();
    private final Map<String, String> idByInstance = new HashMap<>();
    private long sizeBytes;
    private long heapBytes;

    void add(ClassicMemberSession session) {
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
        if (session != null) {
            idByInstance.remove(session.member().instanceId(), memberId);
            sizeBytes -= session.member().sizeBytes();
            heapBytes -= ClassicHeapSizes.ofMember(session.member());
        }
    }

    /// A member says something else about itself. Its id may be another one.
    void update(ClassicMemberSession session, ClassicMember next) {
        boolean isSameId = session.member().memberId().equals(next.memberId());
        if (isSameId) {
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

    /// All of them; a copy, so that they can be removed meanwhile.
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

    /// When the next one is given up if it stays silent.
    long deadlineMs() {
        return byId.values().stream()
                .mapToLong(ClassicMemberSession::sessionDeadlineMs)
                .min()
                .orElse(ClassicMemberSession.NEVER);
    }

    /// What members say about themselves and have to do, together.
    long sizeBytes() {
        return sizeBytes;
    }

    /// The estimated heap of all members, in bytes.
    long heapBytes() {
        return heapBytes;
    }

    /// The longest that a member may take to come back for the next generation.
    int rebalanceTimeoutMs() {
        return byId.values().stream()
                .mapToInt(session -> session.member().rebalanceTimeoutMs())
                .max()
                .orElse(0);
    }

    /// Whether somebody new can share work with all others.
    ///
    /// @param excluded a member that need not be asked, because it is the same program
    boolean hasCommonProtocol(
            Collection<ClassicProtocol> protocols, @Nullable ClassicMemberSession excluded) {
        return protocols.stream().anyMatch(protocol -> isSupportedByAll(protocol.name(), excluded));
    }

    private boolean isSupportedByAll(String protocol, @Nullable ClassicMemberSession excluded) {
        return allMatch(
                session ->
                        session == excluded
                                || session.member().protocols().stream()
                                        .anyMatch(known -> known.name().equals(protocol)));
    }

    /// The protocol that all members know and most of them prefer. Of equals, the first member's.
    String selectProtocol() {
        var votes = new LinkedHashMap<String, Integer>();
        var isCommon = new HashMap<String, Boolean>();
        for (var session : byId.values()) {
            preferredProtocol(session, isCommon)
                    .ifPresent(name -> votes.merge(name, 1, Integer::sum));
        }
        int maxVotes = votes.values().stream().mapToInt(Integer::intValue).max().orElse(0);
        return votes.entrySet().stream()
                .filter(vote -> vote.getValue() == maxVotes)
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse("");
    }

    private Optional<String> preferredProtocol(
            ClassicMemberSession session, Map<String, Boolean> isCommon) {
        return session.member().protocols().stream()
                .map(ClassicProtocol::name)
                .filter(
                        name ->
                                isCommon.computeIfAbsent(
                                        name, each -> isSupportedByAll(each, null)))
                .findFirst();
    }
}
