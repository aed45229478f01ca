// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.wire;

import dev.weir.common.security.AclFilter;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaChange;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.ScramVerifier;
import dev.weir.common.security.UserChange;
import dev.weir.metadata.codec.SecurityProtoConverter;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;
import dev.weir.metadata.v1.AclEntries;
import dev.weir.metadata.v1.AclEntryFilter;
import dev.weir.metadata.v1.AlterBlockedUsers;
import dev.weir.metadata.v1.AlterQuota;
import dev.weir.metadata.v1.AlterQuotas;
import dev.weir.metadata.v1.AlterUser;
import dev.weir.metadata.v1.AlterUsers;
import dev.weir.metadata.v1.Command;
import dev.weir.metadata.v1.DeleteAcls;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Encodes and decodes the commands that change users, ACLs and quotas. Stateless.
final class SecurityCommandCodec {
    private SecurityCommandCodec() {}

    static Command.Builder message(SecurityCommand command) {
        var message = Command.newBuilder();
        return switch (command) {
            case SecurityCommand.AlterUsers(var changes) ->
                    message.setAlterUsers(
                            AlterUsers.newBuilder()
                                    .addAllChanges(
                                            changes.stream()
                                                    .map(SecurityCommandCodec::userMessage)
                                                    .toList()));
            case SecurityCommand.AlterBlockedUsers(var users, var isBlocked) ->
                    message.setAlterBlockedUsers(
                            AlterBlockedUsers.newBuilder()
                                    .addAllUsers(users)
                                    .setBlocked(isBlocked));
            case SecurityCommand.CreateAcls(var acls) ->
                    message.setCreateAcls(
                            AclEntries.newBuilder()
                                    .addAllAcls(
                                            acls.stream()
                                                    .map(SecurityProtoConverter::proto)
                                                    .toList()));
            case SecurityCommand.DeleteAcls(var filters) ->
                    message.setDeleteAcls(
                            DeleteAcls.newBuilder()
                                    .addAllFilters(
                                            filters.stream()
                                                    .map(SecurityCommandCodec::filterMessage)
                                                    .toList()));
            case SecurityCommand.AlterQuotas(var changes, var validateOnly) ->
                    message.setAlterQuotas(
                            AlterQuotas.newBuilder()
                                    .addAllChanges(
                                            changes.stream()
                                                    .map(SecurityCommandCodec::quotaMessage)
                                                    .toList())
                                    .setValidateOnly(validateOnly));
        };
    }

    static SecurityCommand alterUsers(AlterUsers message) {
        return new SecurityCommand.AlterUsers(
                message.getChangesList().stream().map(SecurityCommandCodec::userChange).toList());
    }

    static SecurityCommand alterBlockedUsers(AlterBlockedUsers message) {
        return new SecurityCommand.AlterBlockedUsers(
                List.copyOf(message.getUsersList()), message.getBlocked());
    }

    static SecurityCommand createAcls(AclEntries message) {
        return new SecurityCommand.CreateAcls(
                message.getAclsList().stream().map(SecurityProtoConverter::acl).toList());
    }

    static SecurityCommand deleteAcls(DeleteAcls message) {
        return new SecurityCommand.DeleteAcls(
                message.getFiltersList().stream().map(SecurityCommandCodec::filter).toList());
    }

    static SecurityCommand alterQuotas(AlterQuotas message) {
        return new SecurityCommand.AlterQuotas(
                message.getChangesList().stream().map(SecurityCommandCodec::quotaChange).toList(),
                message.getValidateOnly());
    }

    private static AlterUser userMessage(UserChange change) {
        var message = AlterUser.newBuilder().setUser(change.user()).setKind(change.kind().name());
        message.setExpectedSalt(change.expectedSalt());
        change.set()
                .forEach(
                        (algorithm, verifier) ->
                                message.addSet(SecurityProtoConverter.proto(algorithm, verifier)));
        change.remove().forEach(algorithm -> message.addRemove(algorithm.name()));
        return message.build();
    }

    private static UserChange userChange(AlterUser message) {
        var set = new TreeMap<ScramAlgorithm, ScramVerifier>();
        for (var verifier : message.getSetList()) {
            set.put(
                    ScramAlgorithm.valueOf(verifier.getAlgorithm()),
                    SecurityProtoConverter.verifier(verifier));
        }
        var remove = new TreeSet<ScramAlgorithm>();
        message.getRemoveList().forEach(name -> remove.add(ScramAlgorithm.valueOf(name)));
        return new UserChange(
                message.getUser(),
                UserChange.Kind.valueOf(message.getKind()),
                set,
                remove,
                message.getExpectedSalt());
    }

    private static AclEntryFilter filterMessage(AclFilter filter) {
        var message = AclEntryFilter.newBuilder().setPattern(filter.pattern().name());
        filter.resourceType().map(Enum::name).ifPresent(message::setResourceType);
        filter.resourceName().ifPresent(message::setResourceName);
        filter.principal().ifPresent(message::setPrincipal);
        filter.host().ifPresent(message::setHost);
        filter.operation().map(Enum::name).ifPresent(message::setOperation);
        filter.permission().map(Enum::name).ifPresent(message::setPermission);
        return message.build();
    }

    private static AclFilter filter(AclEntryFilter message) {
        return new AclFilter(
                optional(message.hasResourceType(), message.getResourceType())
                        .map(AclResourceType::valueOf),
                AclFilter.Pattern.valueOf(message.getPattern()),
                optional(message.hasResourceName(), message.getResourceName()),
                optional(message.hasPrincipal(), message.getPrincipal()),
                optional(message.hasHost(), message.getHost()),
                optional(message.hasOperation(), message.getOperation()).map(AclOperation::valueOf),
                optional(message.hasPermission(), message.getPermission())
                        .map(AclPermission::valueOf));
    }

    private static Optional<String> optional(boolean isPresent, String value) {
        return isPresent ? Optional.of(value) : Optional.empty();
    }

    private static AlterQuota quotaMessage(QuotaChange change) {
        var message =
                AlterQuota.newBuilder().setEntity(SecurityProtoConverter.proto(change.entity()));
        change.values()
                .forEach(
                        (key, value) ->
                                value.ifPresentOrElse(
                                        limit -> message.putSet(key.name(), limit),
                                        () -> message.addRemove(key.name())));
        change.expected()
                .forEach(
                        (key, value) ->
                                value.ifPresentOrElse(
                                        limit -> message.putExpected(key.name(), limit),
                                        () -> message.addExpectedAbsent(key.name())));
        return message.build();
    }

    private static QuotaChange quotaChange(AlterQuota message) {
        return new QuotaChange(
                SecurityProtoConverter.entity(message.getEntity()),
                limits(message.getSetMap(), message.getRemoveList()),
                limits(message.getExpectedMap(), message.getExpectedAbsentList()));
    }

    private static SortedMap<QuotaKey, Optional<Double>> limits(
            Map<String, Double> present, List<String> absent) {
        var values = new TreeMap<QuotaKey, Optional<Double>>();
        present.forEach((key, limit) -> values.put(QuotaKey.valueOf(key), Optional.of(limit)));
        absent.forEach(key -> values.put(QuotaKey.valueOf(key), Optional.empty()));
        return values;
    }
}
