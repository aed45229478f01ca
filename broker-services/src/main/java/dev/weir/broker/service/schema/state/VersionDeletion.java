// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.state.SchemaRecord.Version;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Deletes one or all versions of a subject, and responds with their numbers.
///
/// A soft deletion hides a version, but records with its id remain readable. Only a soft-deleted
/// version can be deleted permanently. A subject's settings are removed with its last version.
///
/// @param version a number, [SchemaVersion#LATEST] or [SchemaVersion#ALL]
/// @param isVisible whether an error may name a subject
public record VersionDeletion(
        String subject, int version, boolean isPermanent, Predicate<String> isVisible)
        implements RegistryChange<List<Integer>> {

    @Override
    public Decision<List<Integer>> decide(RegistryState state, IdBlock ids) {
        var stored = state.subject(subject);
        if (stored.versions().isEmpty()) {
            throw SchemaErrors.subjectNotFound(subject);
        }
        if (state.isReadOnly(subject)) {
            throw SchemaErrors.wrongMode(subject, state.mode(subject), SchemaMode.READWRITE);
        }
        var selected =
                version == SchemaVersion.ALL ? selectAll(stored) : List.of(selectOne(stored));
        var records = new ArrayList<SchemaRecord>();
        // The newest comes first, because it may refer to an older version of the subject.
        for (var each : selected) {
            requireUnreferenced(state, each.key());
            records.add(
                    isPermanent
                            ? new SchemaRecord.VersionRemoved(each.key())
                            : new Version(each.key(), each.id(), true, each.owner()));
        }
        if (isPermanent
                && selected.size() == stored.versions().size()
                && !stored.settings().isEmpty()) {
            records.add(SchemaRecord.Settings.none(subject));
        }
        var numbers = selected.reversed().stream().map(each -> each.key().version()).toList();
        return new Accepted<>(
                records,
                numbers,
                "%s %s of subject \"%s\""
                        .formatted(
                                isPermanent ? "permanently delete" : "delete",
                                version == SchemaVersion.ALL
                                        ? "all versions"
                                        : "version " + numbers.getFirst(),
                                subject));
    }

    private List<Version> selectAll(RegistryState.Subject stored) {
        boolean isActive = stored.find(SchemaVersion.LATEST, false).isPresent();
        if (isPermanent && isActive) {
            throw notSoftDeleted(SchemaError.SUBJECT_NOT_SOFT_DELETED, SchemaErrors.scope(subject));
        }
        if (!isPermanent && !isActive) {
            throw softDeleted(SchemaError.SUBJECT_SOFT_DELETED, SchemaErrors.scope(subject));
        }
        return stored.newestFirst(isPermanent).toList();
    }

    private Version selectOne(RegistryState.Subject stored) {
        var found =
                stored.find(version, isPermanent)
                        .or(() -> stored.find(version, true))
                        .orElseThrow(() -> SchemaErrors.versionNotFound(subject, version));
        if (isPermanent && !found.isDeleted()) {
            throw notSoftDeleted(SchemaError.VERSION_NOT_SOFT_DELETED, found.key().toString());
        }
        if (!isPermanent && found.isDeleted()) {
            throw softDeleted(SchemaError.VERSION_SOFT_DELETED, found.key().toString());
        }
        return found;
    }

    private static ApiException notSoftDeleted(SchemaError error, String target) {
        return error.toException(target + " must be soft-deleted before it is deleted permanently");
    }

    private static ApiException softDeleted(SchemaError error, String target) {
        return error.toException(
                target + " is already soft-deleted; delete it permanently to remove it");
    }

    private void requireUnreferenced(RegistryState state, SubjectVersion key) {
        var referrers =
                state.referrersOf(key)
                        .filter(each -> isPermanent || !each.isDeleted())
                        .map(Version::key)
                        .filter(
                                each ->
                                        version != SchemaVersion.ALL
                                                || !each.subject().equals(subject))
                        .toList();
        if (!referrers.isEmpty()) {
            var named =
                    referrers.stream()
                            .filter(each -> isVisible.test(each.subject()))
                            .findFirst()
                            .map(SubjectVersion::toString)
                            .orElse("a schema of another subject");
            throw SchemaError.REFERENCE_EXISTS.toException(
                    "cannot delete %s, because %s refers to it; delete that one%s first"
                            .formatted(key, named, isPermanent ? " permanently" : ""));
        }
    }
}
