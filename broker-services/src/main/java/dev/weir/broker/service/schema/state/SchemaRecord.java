// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaOption;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.common.limits.ResourceOwner;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// A record of `__weir_schemas`. It replaces the earlier record with the same key. An `owner` is
/// the user or address that is charged for the record's memory.
public sealed interface SchemaRecord {

    /// The topic's copy of the id reservation in the metadata. Either copy can be lost.
    ///
    /// @param highestId no higher id has been assigned
    /// @param recoveryEpoch the number of quorum recoveries for which ids have been skipped
    record Counter(int highestId, long recoveryEpoch) implements SchemaRecord {}

    /// The schema of an id. Once no version has the id, it is *retired*: the definition is removed,
    /// and the rest remains so that the id is never imported for another schema.
    ///
    /// @param referenceIds the id of each of the definition's references
    record Content(
            int id,
            UUID guid,
            SchemaFingerprints fingerprints,
            Optional<SchemaDefinition> definition,
            List<Integer> referenceIds,
            ResourceOwner owner)
            implements SchemaRecord {

        Content retired() {
            return new Content(id, guid, fingerprints, Optional.empty(), List.of(), owner);
        }

        List<SchemaDefinition.Reference> references() {
            return definition.map(SchemaDefinition::references).orElse(List.of());
        }

        /// Requires that the id is not retired.
        RegisteredSchema schema() {
            return new RegisteredSchema(id, guid, definition.orElseThrow());
        }
    }

    /// A version of a subject.
    ///
    /// @param isDeleted whether it is soft-deleted
    record Version(SubjectVersion key, int id, boolean isDeleted, ResourceOwner owner)
            implements SchemaRecord {}

    /// The tombstone of a [Version].
    record VersionRemoved(SubjectVersion key) implements SchemaRecord {}

    /// The settings of a subject, or of the registry if `subject` is empty. Empty `values` are
    /// stored as a tombstone.
    record Settings(String subject, SchemaSettings values, ResourceOwner owner)
            implements SchemaRecord {

        /// Returns the record that removes all settings of a subject.
        public static Settings none(String subject) {
            return new Settings(subject, SchemaSettings.EMPTY, ResourceOwner.UNKNOWN);
        }

        /// Returns the subject of which this one is an alias, or an empty string.
        String alias() {
            return values.option(SchemaOption.ALIAS);
        }

        public boolean isEmpty() {
            return values.equals(SchemaSettings.EMPTY);
        }
    }
}
