// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclFilter;
import dev.weir.common.security.AclFilterIndex;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.QuotaChange;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.ScramAlgorithm;
import dev.weir.common.security.SecurityValidator;
import dev.weir.common.security.UserChange;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.SecurityCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.SecurityImage;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.SecurityRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// Validates a request to change users, ACLs or quotas ([SecurityCommand]) on the controller, and
/// produces the metadata records for it.
///
/// A request can contain several changes. They are validated in order, and each sees the effects of
/// the earlier ones. A change that has no effect produces no record. Each request gets its own
/// instance.
final class SecurityDecider {

    /// The maximum number of ACLs that one command deletes, if they fit a metadata batch.
    static final int MAX_DELETED_ACLS = 5_000;

    private final List<MetadataRecord> records = new ArrayList<>();
    private SecurityImage security;

    private SecurityDecider(SecurityImage security) {
        this.security = security;
    }

    static ControllerDecision decide(SecurityCommand command, ClusterImage image) {
        var decider = new SecurityDecider(image.security());
        return switch (command) {
            case SecurityCommand.AlterUsers(var changes) ->
                    decider.each(changes, SecurityCommand.MAX_ITEMS, decider::alterUser, false);
            case SecurityCommand.AlterBlockedUsers(var users, var isBlocked) ->
                    decider.each(
                            users,
                            SecurityCommand.MAX_ITEMS,
                            user -> isBlocked ? decider.block(user) : decider.unblock(user),
                            false);
            case SecurityCommand.CreateAcls(var acls) ->
                    decider.each(acls, SecurityCommand.MAX_ACLS, decider::createAcl, false);
            case SecurityCommand.AlterQuotas(var changes, var validateOnly) ->
                    decider.each(
                            changes, SecurityCommand.MAX_ITEMS, decider::alterQuota, validateOnly);
            case SecurityCommand.DeleteAcls(var filters) -> decider.deleteAcls(filters);
        };
    }

    private <T> ControllerDecision each(
            List<T> items,
            int maxItems,
            Function<T, Optional<CommandRejection>> change,
            boolean validateOnly) {
        if (items.size() > maxItems) {
            return tooManyItems(items.size(), maxItems);
        }
        var rejections = new ArrayList<Optional<CommandRejection>>();
        items.forEach(item -> rejections.add(change.apply(item)));
        return ControllerDecision.accept(
                validateOnly ? List.of() : records,
                new CommandResult.ItemResults(List.copyOf(rejections)));
    }

    private Optional<CommandRejection> alterUser(UserChange change) {
        var rejection =
                invalid(SecurityValidator.userChange(change)).or(() -> checkUserState(change));
        if (rejection.isPresent()) {
            return rejection;
        }
        var current = security.credentialsOf(change.user());
        for (var algorithm : ScramAlgorithm.values()) {
            var verifier = change.set().get(algorithm);
            if (verifier != null) {
                if (!verifier.equals(current.get(algorithm))) {
                    write(new SecurityRecord.CredentialSet(change.user(), algorithm, verifier));
                }
            } else if (current.containsKey(algorithm)
                    && (change.kind() == UserChange.Kind.REPLACE
                            || change.remove().contains(algorithm))) {
                write(new SecurityRecord.CredentialRemoved(change.user(), algorithm));
            }
        }
        return Optional.empty();
    }

    private Optional<CommandRejection> checkUserState(UserChange change) {
        var current = security.credentialsOf(change.user());
        var user = "user '" + change.user() + "'";
        // Salts are random, so equal verifiers come from an earlier attempt of the same command.
        if (change.kind() == UserChange.Kind.CREATE
                && !current.isEmpty()
                && !current.equals(change.set())) {
            return reject(Code.USER_EXISTS, user + " already exists");
        }
        if (change.kind() == UserChange.Kind.REPLACE && current.isEmpty()) {
            return reject(Code.UNKNOWN_USER, user + " does not exist");
        }
        if (!change.expectedSalt().isEmpty()
                && !current.equals(change.set())
                && current.values().stream()
                        .map(UserChange::saltOf)
                        .noneMatch(change.expectedSalt()::equals)) {
            return reject(
                    Code.INVALID_SECURITY_CHANGE,
                    "the password of " + user + " has just been changed by another request");
        }
        for (var algorithm : change.remove()) {
            if (!current.containsKey(algorithm)) {
                return reject(
                        Code.UNKNOWN_USER,
                        user + " has no credential for " + algorithm.mechanismName());
            }
        }
        return current.isEmpty()
                ? invalid(SecurityValidator.newUserName(change.user()))
                        .or(() -> checkCapacity(security.credentials().size(), "users"))
                : Optional.empty();
    }

    private Optional<CommandRejection> block(String user) {
        if (security.blockedUsers().contains(user)) {
            return Optional.empty();
        }
        var rejection =
                invalid(SecurityValidator.userName(user))
                        .or(() -> checkCapacity(security.blockedUsers().size(), "blocked users"));
        if (rejection.isEmpty()) {
            write(new SecurityRecord.UserBlocked(user));
        }
        return rejection;
    }

    private Optional<CommandRejection> unblock(String user) {
        if (security.blockedUsers().contains(user)) {
            write(new SecurityRecord.UserUnblocked(user));
        }
        return Optional.empty();
    }

    private Optional<CommandRejection> createAcl(Acl acl) {
        if (security.acls().contains(acl)) {
            return Optional.empty();
        }
        var rejection =
                invalid(SecurityValidator.acl(acl))
                        .or(() -> checkCapacity(security.acls().size(), "ACLs"));
        if (rejection.isEmpty()) {
            write(new SecurityRecord.AclCreated(acl));
        }
        return rejection;
    }

    /// Deletes ACLs that allow before those that deny, so that a deletion that takes several
    /// batches never permits anything that is forbidden both before and after it.
    private ControllerDecision deleteAcls(List<AclFilter> filters) {
        if (filters.size() > SecurityCommand.MAX_ITEMS) {
            return tooManyItems(filters.size(), SecurityCommand.MAX_ITEMS);
        }
        var index = new AclFilterIndex(filters);
        var matching =
                Stream.of(AclPermission.ALLOW, AclPermission.DENY)
                        .flatMap(
                                permission ->
                                        security.acls().stream()
                                                .filter(acl -> acl.permission() == permission))
                        .filter(index::matches)
                        .limit(MAX_DELETED_ACLS + 1L)
                        .toList();
        int count = 0;
        int bytes = 0;
        while (count < Math.min(matching.size(), MAX_DELETED_ACLS)) {
            var record = new SecurityRecord.AclDeleted(matching.get(count));
            bytes += MetadataBatchCodec.sizeBytes(record);
            if (bytes > MetadataBatch.MAX_RECORDS_BYTES) {
                break;
            }
            write(record);
            count++;
        }
        return ControllerDecision.accept(
                records,
                new CommandResult.AclsDeleted(matching.subList(0, count), count < matching.size()));
    }

    private Optional<CommandRejection> alterQuota(QuotaChange change) {
        var current = security.quotasOf(change.entity());
        var rejection =
                invalid(SecurityValidator.quotaChange(change))
                        .or(
                                () ->
                                        SettingPrecondition.check(
                                                change.expected(),
                                                change.values(),
                                                key -> Optional.ofNullable(current.get(key)),
                                                QuotaKey::configName));
        if (current.isEmpty() && change.values().values().stream().anyMatch(Optional::isPresent)) {
            rejection =
                    rejection.or(() -> checkCapacity(security.quotas().size(), "quota entities"));
        }
        if (rejection.isPresent()) {
            return rejection;
        }
        change.values()
                .forEach(
                        (key, value) -> {
                            if (!value.equals(Optional.ofNullable(current.get(key)))) {
                                write(
                                        value.isPresent()
                                                ? new SecurityRecord.QuotaSet(
                                                        change.entity(), key, value.get())
                                                : new SecurityRecord.QuotaRemoved(
                                                        change.entity(), key));
                            }
                        });
        return Optional.empty();
    }

    private void write(SecurityRecord record) {
        security = security.with(record);
        records.add(record);
    }

    private static Optional<CommandRejection> checkCapacity(int count, String entries) {
        return count < SecurityImage.MAX_ENTRIES
                ? Optional.empty()
                : reject(
                        Code.SECURITY_LIMIT_EXCEEDED,
                        "the cluster has the maximum of %d %s; delete some first"
                                .formatted(SecurityImage.MAX_ENTRIES, entries));
    }

    private static ControllerDecision tooManyItems(int count, int maxItems) {
        return ControllerDecision.reject(
                Code.INVALID_SECURITY_CHANGE,
                "the command has %d items; the limit is %d".formatted(count, maxItems));
    }

    private static Optional<CommandRejection> invalid(Optional<String> violation) {
        return violation.flatMap(message -> reject(Code.INVALID_SECURITY_CHANGE, message));
    }

    private static Optional<CommandRejection> reject(Code code, String message) {
        return Optional.of(new CommandRejection(code, message));
    }
}
