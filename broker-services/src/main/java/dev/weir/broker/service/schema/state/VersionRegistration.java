// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static dev.weir.broker.foundation.error.MessageSanitizer.quote;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaRegistration.Origin;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.state.SchemaRecord.Content;
import dev.weir.broker.service.schema.state.SchemaRecord.Version;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Optional;
import java.util.UUID;

/// Adds a parsed schema to a subject, with an id that the registry assigns or that an import
/// brings.
///
/// Parsing and comparing are slow, so they happen beforehand, on another thread. If the subject or
/// a reference has changed since then, the response is empty, and the caller must repeat them.
///
/// @param origin present for an import
/// @param scope the versions with which the caller has compared the schema
/// @param expectedVersion the next version at that time. It must be unchanged if the schema has
///   metadata or rules, which can contain that number or come from the previous version
public record VersionRegistration(
        String subject,
        SchemaCandidate candidate,
        Optional<Origin> origin,
        CompatibilityScope scope,
        int expectedVersion,
        ResourceOwner owner)
        implements RegistryChange<Optional<SchemaVersion>> {

    static final int MAX_VERSIONS = 10_000;

    /// Bounds the list of one schema's versions, which nodes send to each other in one message.
    private static final int MAX_USAGE_LIST_BYTES = 16 << 20;

    /// An owner may take this fraction of the list's free space, so that nobody can keep others
    /// from registering a common schema such as `"string"`.
    private static final int USAGE_SHARE_DIVISOR = 8;

    private static final int USAGE_OVERHEAD_BYTES = 32;

    @Override
    public Decision<Optional<SchemaVersion>> decide(RegistryState state, IdBlock ids) {
        var resolved = SchemaReferences.resolve(state, candidate.definition(), origin.isPresent());
        if (!SchemaCandidate.referenceIds(state, resolved).equals(candidate.referenceIds())) {
            return Accepted.unchanged(Optional.empty());
        }
        return origin.isPresent() ? decideImport(state, ids, origin.get()) : decideNew(state, ids);
    }

    private Decision<Optional<SchemaVersion>> decideNew(RegistryState state, IdBlock ids) {
        var existing = candidate.findIn(state, subject, false, candidate.isNormalized());
        if (existing.isPresent()) {
            return Accepted.unchanged(existing.map(state::describe));
        }
        requireMode(state, SchemaMode.READWRITE);
        if (!scope.equals(CompatibilityScope.of(state, subject))) {
            return Accepted.unchanged(Optional.empty());
        }
        var key = nextVersion(state);
        if (candidate.definition().hasContract() && key.version() != expectedVersion) {
            return Accepted.unchanged(Optional.empty());
        }
        var sharedId =
                candidate
                        .findIn(state, subject, true, false)
                        .map(Version::id)
                        .or(() -> state.idsOf(candidate.fingerprints().exact()).findFirst());
        long id = sharedId.isPresent() ? sharedId.get() : ids.nextId(state);
        if (sharedId.isEmpty() && id > ids.lastId()) {
            return new NeedsIds<>(0);
        }
        return add(state, ids, new Version(key, (int) id, false, owner), "register");
    }

    private Decision<Optional<SchemaVersion>> decideImport(
            RegistryState state, IdBlock ids, Origin from) {
        requireFreeIdentity(state, from);
        var versions = state.subject(subject);
        var existing =
                from.version() == 0
                        ? versions.newestFirst(from.isDeleted())
                                .filter(each -> each.id() == from.id())
                                .findFirst()
                        : versions.find(from.version(), true);
        if (existing.isPresent()) {
            var version = existing.get();
            if (version.id() != from.id()) {
                throw conflict(version.key() + " already has another id");
            }
            if (version.isDeleted() == from.isDeleted() || from.version() == 0) {
                return Accepted.unchanged(existing.map(state::describe));
            }
        }
        if (!from.ignoresMode()) {
            requireMode(state, SchemaMode.IMPORT);
        }
        if (from.id() > Math.max(ids.lastId(), state.counter().highestId())) {
            return new NeedsIds<>(from.id());
        }
        var key =
                from.version() == 0
                        ? nextVersion(state)
                        : new SubjectVersion(subject, from.version());
        return add(state, ids, new Version(key, from.id(), from.isDeleted(), owner), "import");
    }

    /// Rejects the import of a reserved id without a record while the registry's topic has an
    /// unacknowledged loss. Records may use that id for a schema that can no longer be compared.
    public void requireIdNotLost(RegistryState state, ClusterImage image) {
        var from = origin.orElse(null);
        if (from != null
                && !from.isSameCluster()
                && from.id() <= IdAllocator.usedUpTo(state, image)
                && state.findContent(from.id()).isEmpty()
                && hasUnacknowledgedLoss(image)) {
            throw SchemaError.OPERATION_NOT_PERMITTED.toException(
                    "cannot import the schema, because the id "
                            + from.id()
                            + " may belong to a schema that the registry has lost; restore a"
                            + " backup of this cluster or, if no other schema had the id, run"
                            + " 'weir cluster acknowledge-loss' and import again");
        }
    }

    private static boolean hasUnacknowledgedLoss(ClusterImage image) {
        return image.topics()
                .topic(TopicNameValidator.SCHEMAS_TOPIC)
                .filter(topic -> topic.partitions().getFirst().hasUnacknowledgedLoss())
                .isPresent();
    }

    private void requireFreeIdentity(RegistryState state, Origin from) {
        var content = state.findContent(from.id());
        if (content.isPresent() && !candidate.isStoredAs(content.get())) {
            throw conflict("the id " + from.id() + " belongs or belonged to another schema");
        }
        var guid = from.guid().orElse(null);
        if (guid != null && content.isPresent() && !content.get().guid().equals(guid)) {
            throw conflict("the id " + from.id() + " already has another GUID");
        }
        if (guid != null && !isAvailable(state, guid)) {
            throw conflict("the GUID " + guid + " belongs or belonged to another schema");
        }
    }

    private static ApiException conflict(String cause) {
        return SchemaError.OPERATION_NOT_PERMITTED.toException(
                "cannot import the schema, because "
                        + cause
                        + "; import into a registry without conflicting schemas");
    }

    private Decision<Optional<SchemaVersion>> add(
            RegistryState state, IdBlock ids, Version version, String verb) {
        int id = version.id();
        if (state.subject(subject).find(version.key().version(), true).isEmpty()) {
            requireCapacity(state, id);
        }
        var records = new ArrayList<>(ids.counterRecords(state));
        if (!state.isInUse(id)) {
            var guid =
                    state.findContent(id)
                            .map(Content::guid)
                            .or(() -> origin.flatMap(Origin::guid))
                            .orElseGet(() -> deriveGuid(state));
            records.add(
                    new Content(
                            id,
                            guid,
                            candidate.fingerprints(),
                            Optional.of(candidate.definition()),
                            candidate.referenceIds(),
                            owner));
        }
        records.add(version);
        return new Accepted<>(
                records,
                Optional.of(state.with(records).describe(version)),
                "%s id %d as version %d of subject \"%s\""
                        .formatted(verb, id, version.key().version(), subject));
    }

    private UUID deriveGuid(RegistryState state) {
        // An import may have given the first choice to another schema.
        for (int attempt = 0; ; attempt++) {
            var guid =
                    UUID.nameUUIDFromBytes(
                            (candidate.fingerprints().exact() + attempt).getBytes(UTF_8));
            if (isAvailable(state, guid)) {
                return guid;
            }
        }
    }

    private boolean isAvailable(RegistryState state, UUID guid) {
        var ids = state.idsOf(guid);
        return ids.isEmpty() || ids.stream().map(state::content).anyMatch(candidate::isStoredAs);
    }

    private void requireMode(RegistryState state, SchemaMode required) {
        if (state.mode(subject) != required) {
            throw SchemaErrors.wrongMode(subject, state.mode(subject), required);
        }
    }

    private SubjectVersion nextVersion(RegistryState state) {
        int last = state.subject(subject).lastNumber();
        if (last == Integer.MAX_VALUE) {
            throw SchemaError.REGISTRY_FULL.toException(
                    "subject "
                            + quote(subject)
                            + " has the highest possible version; delete that version permanently");
        }
        return new SubjectVersion(subject, last + 1);
    }

    private void requireCapacity(RegistryState state, int id) {
        if (state.subject(subject).versions().size() >= MAX_VERSIONS) {
            throw SchemaError.REGISTRY_FULL.toException(
                    "subject %s has the maximum of %d versions; delete some permanently"
                            .formatted(quote(subject), MAX_VERSIONS));
        }
        long allBytes = 0;
        long ownBytes = 0;
        for (var version : state.versionsOf(id).toList()) {
            long bytes = USAGE_OVERHEAD_BYTES + SchemaSizes.utf8Bytes(version.key().subject());
            allBytes += bytes;
            ownBytes += version.owner().equals(owner) ? bytes : 0;
        }
        // A restore registers the versions of all users.
        long reservedBytes = origin.isPresent() ? 0 : ownBytes * USAGE_SHARE_DIVISOR;
        if (allBytes + reservedBytes > MAX_USAGE_LIST_BYTES) {
            throw SchemaError.REGISTRY_FULL.toException(
                    "too many subjects of " + owner + " have this schema; delete some permanently");
        }
    }
}
