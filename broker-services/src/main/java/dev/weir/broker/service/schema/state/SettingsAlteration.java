// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.common.limits.ResourceOwner;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Changes the settings of a subject or of the registry, and responds with the previous ones.
///
/// @param subject empty for the registry
/// @param authorizeImport throws unless the caller may start or end the mode `IMPORT`
public record SettingsAlteration(
        String subject, SchemaSettings.Change change, ResourceOwner owner, Runnable authorizeImport)
        implements RegistryChange<SchemaSettings.Resolved> {

    @Override
    public Decision<SchemaSettings.Resolved> decide(RegistryState state, IdBlock ids) {
        var before = state.settings(subject);
        var values = applyTo(before.own());
        if (values.equals(before.own())) {
            return Accepted.unchanged(before);
        }
        var records = List.<SchemaRecord>of(new SchemaRecord.Settings(subject, values, owner));
        var after = state.with(records).settings(subject);
        if (isImport(before.own()) != isImport(values)
                || isImport(before.effective()) != isImport(after.effective())) {
            authorizeImport.run();
        }
        if (state.isReadOnly(subject) && values.mode().equals(before.own().mode())) {
            throw SchemaErrors.wrongMode(subject, state.mode(subject), SchemaMode.READWRITE);
        }
        if (isImport(change.values())
                && !isImport(before.effective())
                && !change.isForced()
                && hasVersions(state)) {
            throw SchemaError.OPERATION_NOT_PERMITTED.toException(
                    "cannot set the mode IMPORT, because "
                            + SchemaErrors.scope(subject)
                            + " has versions; delete them, or force the change");
        }
        return new Accepted<>(
                records,
                before,
                "set compatibility=%s mode=%s normalize=%s for %s"
                        .formatted(
                                text(values.compatibility()),
                                text(values.mode()),
                                text(values.normalize()),
                                subject.isEmpty()
                                        ? "the registry"
                                        : "subject \"" + subject + "\""));
    }

    private SchemaSettings applyTo(SchemaSettings old) {
        var given = change.values();
        var kept = change.clearsConfig() ? SchemaSettings.EMPTY : old;
        return new SchemaSettings(
                given.compatibility().or(kept::compatibility),
                change.clearsMode() ? given.mode() : given.mode().or(old::mode),
                given.normalize().or(kept::normalize),
                given.extraJson().isEmpty() ? kept.extraJson() : given.extraJson());
    }

    private boolean hasVersions(RegistryState state) {
        var subjects =
                subject.isEmpty() ? state.subjects("", "") : Stream.of(state.subject(subject));
        return subjects.anyMatch(each -> each.find(SchemaVersion.LATEST, false).isPresent());
    }

    private static boolean isImport(SchemaSettings settings) {
        return settings.mode().equals(Optional.of(SchemaMode.IMPORT));
    }

    private static String text(Optional<?> value) {
        return value.map(Object::toString).orElse("default");
    }
}
