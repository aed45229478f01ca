// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Ensures that a consumer group member's regex subscription matches only topics for which the
/// member has the `DESCRIBE` permission (KAFKA-18813). Subscriptions by topic name are authorized
/// elsewhere, when the request arrives.
///
/// The coordinator learns a member's permissions from its requests and does not persist them. After
/// a coordinator failover, they are unknown until the member's next request, and the member is
/// called *unverified*. To keep the target assignment stable, an unverified member is assumed to
/// have permission for the topics that the group already consumes. It receives no additional
/// partitions until it is verified.
final class PatternPermissions {
    private final MemberSessions sessions;
    private final Set<String> unverified = new TreeSet<>();
    private final Set<String> assumedTopics = new TreeSet<>();

    /// Resolves patterns in the image of the target assignment, while any member is unverified.
    private @Nullable SubscriptionResolver resolver;

    PatternPermissions(MemberSessions sessions) {
        this.sessions = sessions;
    }

    /// Determines the unverified members for a new target assignment.
    void update(ClusterImage image, Collection<MemberState> members) {
        unverified.clear();
        assumedTopics.clear();
        for (var member : members) {
            if (!member.subscription().pattern().isEmpty()
                    && sessions.of(member.memberId()).mayDescribe().isEmpty()) {
                unverified.add(member.memberId());
            }
        }
        resolver = unverified.isEmpty() ? null : new SubscriptionResolver(image.topics());
        if (resolver != null) {
            members.stream()
                    .flatMap(member -> member.ownership().keySet().stream())
                    .flatMap(partition -> image.topics().topic(partition.topicId()).stream())
                    .forEach(topic -> assumedTopics.add(topic.name()));
        }
    }

    /// Returns the test for the names of the topics that the member's pattern may match.
    Predicate<String> of(MemberState member) {
        return sessions.of(member.memberId()).mayDescribe().orElse(assumedTopics::contains);
    }

    /// Returns whether the member's target assignment rests on an assumption.
    boolean isUnverified(MemberState member) {
        return unverified.contains(member.memberId());
    }

    /// Verifies a member if its permissions are those that were assumed, so that the members that
    /// return after a failover do not each cause a new target assignment.
    ///
    /// @return false if the target assignment must be computed again
    boolean verify(MemberState member) {
        var mayDescribe = of(member);
        return resolver != null
                && resolver.matching(member.subscription().pattern()).stream()
                        .map(TopicImage::name)
                        .allMatch(name -> mayDescribe.test(name) == assumedTopics.contains(name))
                && unverified.remove(member.memberId());
    }
}
