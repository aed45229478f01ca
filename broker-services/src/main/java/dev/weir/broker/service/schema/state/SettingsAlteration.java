// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaOption;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.common.limits.ResourceOwner;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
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
        var alias = values.option(SchemaOption.ALIAS);
        if (!alias.isEmpty() && !alias.equals(before.own().option(SchemaOption.ALIAS))) {
            requireValidAlias(state, alias);
        }
        return new Accepted<>(
                records,
                before,
                "set compatibility=%s mode=%s normalize=%s%s for %s"
                        .formatted(
                                text(values.compatibility()),
                                text(values.mode()),
                                text(values.normalize()),
                                optionsText(values),
                                subject.isEmpty()
                                        ? "the registry"
                                        : "subject \"" + subject + "\""));
    }

    private void requireValidAlias(RegistryState state, String target) {
        if (subject.isEmpty() || subject.equals(target)) {
            throw invalidAlias(target, "an alias needs two different subjects; name both");
        }
        if (state.aliasTarget(target).isPresent()) {
            throw invalidAlias(target, "that subject is an alias too; name its target instead");
        }
        // Clients fetch a reference by its subject, so they would get another schema.
        if (state.subject(subject)
                .newestFirst(true)
                .anyMatch(each -> state.referrersOf(each.key()).findAny().isPresent())) {
            throw invalidAlias(
                    target,
                    "schemas refer to its own versions; delete those schemas permanently first");
        }
    }

    private ApiException invalidAlias(String target, String cause) {
        return SchemaError.OPERATION_NOT_PERMITTED.toException(
                "cannot make %s an alias of %s, because %s"
                        .formatted(SchemaErrors.scope(subject), SchemaErrors.scope(target), cause));
    }

    /// Omits metadata and rules, which can contain secrets.
    private static String optionsText(SchemaSettings values) {
        return Stream.of(SchemaOption.values())
                .filter(values.options()::containsKey)
                .map(
                        each ->
                                " "
                                        + each.key()
                                        + "="
                                        + (each.isJson()
                                                ? "set"
                                                : MessageSanitizer.quote(values.option(each))))
                .collect(Collectors.joining());
    }

    private SchemaSettings applyTo(SchemaSettings old) {
        var given = change.values();
        var kept = change.clearsConfig() ? SchemaSettings.EMPTY : old;
        return new SchemaSettings(
                given.compatibility().or(kept::compatibility),
                change.clearsMode() ? given.mode() : given.mode().or(old::mode),
                given.normalize().or(kept::normalize),
                given.optionsOver(kept),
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
