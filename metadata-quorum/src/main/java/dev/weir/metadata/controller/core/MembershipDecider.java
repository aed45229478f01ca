// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.ChangeMembership;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.MetadataRecord;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The controller logic that changes a broker's membership state ([BrokerMembership]), such as
/// joining, active or decommissioned. A change is either requested with a [ChangeMembership]
/// command, or caused by a broker's registration.
final class MembershipDecider {

    private static final ControllerDecision UNCHANGED =
            ControllerDecision.accept(new CommandResult.Done());

    private MembershipDecider() {}

    static ControllerDecision decide(ChangeMembership command, DecisionContext context) {
        var image = context.image();
        int nodeId = command.nodeId();
        var current = image.brokers().membership(nodeId);
        if (image.brokers().broker(nodeId).isEmpty()) {
            var isRepeated =
                    current == BrokerMembership.DECOMMISSIONED
                            && command.change()
                                    != ControllerCommand.MembershipChange.CANCEL_DECOMMISSION;
            return isRepeated
                    ? UNCHANGED
                    : ControllerDecision.reject(Code.UNKNOWN_BROKER, "there is no node " + nodeId);
        }
        return switch (command.change()) {
            case FINISH_JOIN ->
                    current == BrokerMembership.JOINING
                            ? change(command, BrokerMembership.ACTIVE, image)
                            : UNCHANGED;
            case START_DECOMMISSION, START_SHRINK ->
                    current.isLeaving() ? UNCHANGED : startDecommission(command, image);
            case CANCEL_DECOMMISSION ->
                    current.isLeaving()
                            ? change(command, BrokerMembership.ACTIVE, image)
                            : UNCHANGED;
            case FINISH_DECOMMISSION ->
                    current == BrokerMembership.DECOMMISSIONED
                            ? UNCHANGED
                            : finishDecommission(command, image);
        };
    }

    private static ControllerDecision startDecommission(
            ChangeMembership command, ClusterImage image) {
        int nodeId = command.nodeId();
        long remaining =
                image.brokers().assignable().stream()
                        .filter(broker -> broker.nodeId() != nodeId)
                        .count();
        if (remaining == 0) {
            return ControllerDecision.reject(
                    Code.INVALID_REPLICATION_FACTOR,
                    "cannot decommission node "
                            + nodeId
                            + ", because no other node would remain; add a node first");
        }
        var tooWide =
                image.topics().all().stream()
                        .filter(topic -> maxReplicas(topic) > remaining)
                        .filter(topic -> !mayLoseReplicas(topic, command))
                        // The other topics must be changed first, so that a confirmation succeeds.
                        .min(
                                Comparator.comparing(
                                        topic -> TopicNameValidator.isInternal(topic.name())));
        if (tooWide.isEmpty()) {
            return change(command, BrokerMembership.DECOMMISSIONING, image);
        }
        var name = tooWide.get().name();
        int needed = maxReplicas(tooWide.get());
        var remedy =
                TopicNameValidator.isInternal(name)
                        ? "confirm fewer replicas for the internal topics with 'weir cluster decommission %d --shrink-internal-topics'"
                                .formatted(nodeId)
                        : "run 'weir topic alter %s --replication-factor %d'"
                                .formatted(name, remaining);
        return ControllerDecision.reject(
                Code.INVALID_REPLICATION_FACTOR,
                "cannot decommission node %d: the %d replicas of topic '%s' need %d nodes, but %d would remain; add a node first, or %s"
                        .formatted(nodeId, needed, name, needed, remaining, remedy));
    }

    private static int maxReplicas(TopicImage topic) {
        return topic.partitions().stream()
                .mapToInt(state -> state.finalReplicas().size())
                .max()
                .orElse(0);
    }

    private static boolean mayLoseReplicas(TopicImage topic, ChangeMembership command) {
        // InternalTopicReplication lowers the audit topic's replication factor.
        return topic.name().equals(TopicNameValidator.AUDIT_TOPIC)
                || (TopicNameValidator.isInternal(topic.name())
                        && command.change() == ControllerCommand.MembershipChange.START_SHRINK);
    }

    private static ControllerDecision finishDecommission(
            ChangeMembership command, ClusterImage image) {
        int nodeId = command.nodeId();
        if (image.brokers().membership(nodeId) != BrokerMembership.DECOMMISSIONING) {
            return ControllerDecision.reject(
                    Code.BROKER_IN_USE,
                    "the decommission of node "
                            + nodeId
                            + " was cancelled or has not started; run 'weir cluster decommission "
                            + nodeId
                            + "'");
        }
        return UnregisterBrokerDecider.rejectIfAssigned(nodeId, image)
                .orElseGet(() -> change(command, BrokerMembership.DECOMMISSIONED, image));
    }

    private static ControllerDecision change(
            ChangeMembership command, BrokerMembership next, ClusterImage image) {
        var registration = image.brokers().broker(command.nodeId()).orElseThrow().registration();
        return command.validateOnly()
                ? UNCHANGED
                : ControllerDecision.accept(
                        List.of(BrokerMembershipChanged.of(registration, next)),
                        new CommandResult.Done());
    }

    /// Rejects the registration of a decommissioned node that still has its old data directory.
    /// Otherwise a restart by a service manager would add it to the cluster again.
    static Optional<ControllerDecision> rejectIfDecommissioned(
            ControllerCommand.RegisterBroker command, BrokersImage brokers) {
        var latest = brokers.memberships().get(command.nodeId());
        return latest != null
                        && latest.membership() == BrokerMembership.DECOMMISSIONED
                        && command.directories().contains(latest.directoryId())
                ? Optional.of(
                        ControllerDecision.reject(
                                Code.NODE_DECOMMISSIONED,
                                "node "
                                        + command.nodeId()
                                        + " was decommissioned; to add this machine to the cluster"
                                        + " again, delete its data directory and run 'weir"
                                        + " format'"))
                : Optional.empty();
    }

    /// Returns the membership change for a registration: a new node joins, and so does a new node
    /// with the id of a decommissioned one.
    ///
    /// @param image the metadata before the registration
    static List<MetadataRecord> onRegistered(BrokerRegistration broker, ClusterImage image) {
        var isReplacement =
                image.brokers().membership(broker.nodeId()) == BrokerMembership.DECOMMISSIONED;
        var isNew =
                image.brokers().broker(broker.nodeId()).isEmpty()
                        && image.topics().partitionCount() > 0;
        return isReplacement || isNew
                ? List.of(BrokerMembershipChanged.of(broker, BrokerMembership.JOINING))
                : List.of();
    }

    /// Returns the membership change for a broker that is being unregistered. Only a decommission
    /// is remembered.
    static List<MetadataRecord> onUnregistered(BrokerRegistration broker, ClusterImage image) {
        return switch (image.brokers().membership(broker.nodeId())) {
            case ACTIVE, DECOMMISSIONED -> List.of();
            case JOINING -> List.of(BrokerMembershipChanged.of(broker, BrokerMembership.ACTIVE));
            case DECOMMISSIONING ->
                    List.of(BrokerMembershipChanged.of(broker, BrokerMembership.DECOMMISSIONED));
        };
    }
}
