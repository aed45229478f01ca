// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.wire;

import dev.weir.api.v1.AlterSchemaSettingsRequest;
import dev.weir.api.v1.DescribeSchemaRegistryResponse;
import dev.weir.api.v1.GetSchemaRequest;
import dev.weir.api.v1.GetSchemaResponse;
import dev.weir.api.v1.ListSchemaVersionsRequest;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaCompatibility;
import dev.weir.api.v1.SchemaIncompatibility;
import dev.weir.api.v1.SchemaOrigin;
import dev.weir.api.v1.SchemaReference;
import dev.weir.api.v1.SchemaUsage;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.schema.model.CompatibilityLevel;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDetails;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaOption;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.SubjectSummary;
import dev.weir.broker.service.schema.model.VersionQuery;
import dev.weir.schema.Incompatibility;
import dev.weir.schema.SchemaType;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// Converts the values of the schema registry to and from the messages of `weir.v1.SchemaService`,
/// which both clients and other nodes call. A malformed message causes an [ApiException].
public final class SchemaMessages {
    private SchemaMessages() {}

    public static dev.weir.api.v1.SchemaDefinition toProto(SchemaDefinition definition) {
        var message =
                dev.weir.api.v1.SchemaDefinition.newBuilder()
                        .setType(toProto(definition.type()))
                        .setText(definition.text())
                        .setMetadataJson(definition.metadataJson())
                        .setRuleSetJson(definition.ruleSetJson());
        for (var reference : definition.references()) {
            message.addReferencesBuilder()
                    .setName(reference.name())
                    .setSubject(reference.subject())
                    .setVersion(reference.version());
        }
        return message.build();
    }

    public static SchemaDefinition fromProto(dev.weir.api.v1.SchemaDefinition message) {
        return new SchemaDefinition(
                fromProto(message.getType()).orElse(SchemaType.AVRO),
                message.getText(),
                message.getReferencesList().stream().map(SchemaMessages::fromProto).toList(),
                message.getMetadataJson(),
                message.getRuleSetJson());
    }

    private static SchemaDefinition.Reference fromProto(SchemaReference message) {
        return new SchemaDefinition.Reference(
                message.getName(), message.getSubject(), message.getVersion());
    }

    public static dev.weir.api.v1.SchemaSettings toProto(SchemaSettings settings) {
        var message =
                dev.weir.api.v1.SchemaSettings.newBuilder().setExtraJson(settings.extraJson());
        settings.compatibility().ifPresent(level -> message.setCompatibility(toProto(level)));
        settings.mode().ifPresent(mode -> message.setMode(toProto(mode)));
        settings.normalize().ifPresent(message::setNormalize);
        for (var each : settings.options().entrySet()) {
            switch (each.getKey()) {
                case ALIAS -> message.setAlias(each.getValue());
                case COMPATIBILITY_GROUP -> message.setCompatibilityGroup(each.getValue());
                case DEFAULT_METADATA -> message.setDefaultMetadataJson(each.getValue());
                case OVERRIDE_METADATA -> message.setOverrideMetadataJson(each.getValue());
                case DEFAULT_RULE_SET -> message.setDefaultRuleSetJson(each.getValue());
                case OVERRIDE_RULE_SET -> message.setOverrideRuleSetJson(each.getValue());
            }
        }
        return message.build();
    }

    public static SchemaSettings fromProto(dev.weir.api.v1.SchemaSettings message) {
        return new SchemaSettings(
                fromProto(message.getCompatibility()),
                fromProto(message.getMode()),
                message.hasNormalize() ? Optional.of(message.getNormalize()) : Optional.empty(),
                options(message),
                message.getExtraJson());
    }

    private static Map<SchemaOption, String> options(dev.weir.api.v1.SchemaSettings message) {
        var options = new EnumMap<SchemaOption, String>(SchemaOption.class);
        if (message.hasAlias()) {
            options.put(SchemaOption.ALIAS, message.getAlias());
        }
        if (message.hasCompatibilityGroup()) {
            options.put(SchemaOption.COMPATIBILITY_GROUP, message.getCompatibilityGroup());
        }
        if (message.hasDefaultMetadataJson()) {
            options.put(SchemaOption.DEFAULT_METADATA, message.getDefaultMetadataJson());
        }
        if (message.hasOverrideMetadataJson()) {
            options.put(SchemaOption.OVERRIDE_METADATA, message.getOverrideMetadataJson());
        }
        if (message.hasDefaultRuleSetJson()) {
            options.put(SchemaOption.DEFAULT_RULE_SET, message.getDefaultRuleSetJson());
        }
        if (message.hasOverrideRuleSetJson()) {
            options.put(SchemaOption.OVERRIDE_RULE_SET, message.getOverrideRuleSetJson());
        }
        return options;
    }

    public static dev.weir.api.v1.SchemaVersion toProto(SchemaVersion version) {
        return dev.weir.api.v1.SchemaVersion.newBuilder()
                .setSubject(version.subject())
                .setVersion(version.version())
                .setId(version.schema().id())
                .setGuid(version.schema().guid().toString())
                .setDefinition(toProto(version.schema().definition()))
                .setDeleted(version.isDeleted())
                .build();
    }

    public static SchemaVersion fromProto(dev.weir.api.v1.SchemaVersion message) {
        var schema =
                new RegisteredSchema(
                        message.getId(),
                        guid(message.getGuid()),
                        fromProto(message.getDefinition()));
        return new SchemaVersion(
                message.getSubject(), message.getVersion(), schema, message.getDeleted());
    }

    public static RegisterSchemaRequest toProto(SchemaRegistration registration) {
        var message =
                RegisterSchemaRequest.newBuilder()
                        .setSubject(registration.subject())
                        .setDefinition(toProto(registration.definition()))
                        .setNormalize(registration.normalize());
        registration.origin().ifPresent(origin -> message.setOrigin(toProto(origin)));
        return message.build();
    }

    public static SchemaRegistration fromProto(RegisterSchemaRequest message) {
        return new SchemaRegistration(
                message.getSubject(),
                fromProto(message.getDefinition()),
                message.getNormalize(),
                message.hasOrigin()
                        ? Optional.of(fromProto(message.getOrigin()))
                        : Optional.empty());
    }

    private static SchemaOrigin toProto(SchemaRegistration.Origin origin) {
        return SchemaOrigin.newBuilder()
                .setId(origin.id())
                .setVersion(origin.version())
                .setGuid(origin.guid().map(UUID::toString).orElse(""))
                .setDeleted(origin.isDeleted())
                .setIgnoreMode(origin.ignoresMode())
                .setSameCluster(origin.isSameCluster())
                .build();
    }

    private static SchemaRegistration.Origin fromProto(SchemaOrigin message) {
        return new SchemaRegistration.Origin(
                message.getId(),
                message.getVersion(),
                message.getGuid().isEmpty()
                        ? Optional.empty()
                        : Optional.of(guid(message.getGuid())),
                message.getDeleted(),
                message.getIgnoreMode(),
                message.getSameCluster());
    }

    public static GetSchemaRequest toProto(SchemaKey key, boolean includesDetails) {
        var message = GetSchemaRequest.newBuilder().setIncludeDetails(includesDetails);
        return switch (key) {
            case SchemaKey.Id(int id) -> message.setId(id).build();
            case SchemaKey.Guid(var guid) -> message.setGuid(guid.toString()).build();
        };
    }

    public static SchemaKey fromProto(GetSchemaRequest message) {
        return switch (message.getKeyCase()) {
            case ID -> new SchemaKey.Id(message.getId());
            case GUID -> new SchemaKey.Guid(guid(message.getGuid()));
            case KEY_NOT_SET -> throw badField("key", "must be an id or a GUID");
        };
    }

    public static GetSchemaResponse toProto(RegisteredSchema schema) {
        return GetSchemaResponse.newBuilder()
                .setId(schema.id())
                .setGuid(schema.guid().toString())
                .setDefinition(toProto(schema.definition()))
                .build();
    }

    public static GetSchemaResponse toProto(SchemaDetails details) {
        var message = toProto(details.schema()).toBuilder().addAllAliases(details.aliases());
        for (var usage : details.usages()) {
            message.addUsagesBuilder()
                    .setSubject(usage.subject())
                    .setVersion(usage.version())
                    .setDeleted(usage.isDeleted());
        }
        details.dependencies().forEach(each -> message.addDependencies(toProto(each)));
        return message.build();
    }

    public static SchemaDetails fromProto(GetSchemaResponse message) {
        return new SchemaDetails(
                new RegisteredSchema(
                        message.getId(),
                        guid(message.getGuid()),
                        fromProto(message.getDefinition())),
                message.getUsagesList().stream().map(SchemaMessages::fromProto).toList(),
                message.getDependenciesList().stream().map(SchemaMessages::fromProto).toList(),
                message.getAliasesList());
    }

    private static SchemaDetails.Usage fromProto(SchemaUsage message) {
        return new SchemaDetails.Usage(
                message.getSubject(), message.getVersion(), message.getDeleted());
    }

    public static SchemaIncompatibility toProto(SchemaService.Conflict conflict) {
        var cause = conflict.incompatibility();
        return SchemaIncompatibility.newBuilder()
                .setVersion(conflict.version())
                .setPath(cause.path())
                .setRule(cause.rule())
                .setMessage(cause.description())
                .setRemedy(cause.advice())
                .build();
    }

    public static SchemaService.Conflict fromProto(SchemaIncompatibility message) {
        return new SchemaService.Conflict(
                message.getVersion(),
                new Incompatibility(
                        message.getPath(),
                        message.getRule(),
                        message.getMessage(),
                        message.getRemedy()));
    }

    public static dev.weir.api.v1.SubjectSummary toProto(SubjectSummary summary) {
        var message =
                dev.weir.api.v1.SubjectSummary.newBuilder()
                        .setSubject(summary.subject())
                        .addAllVersions(summary.versions())
                        .addAllDeletedVersions(summary.deletedVersions())
                        .setLatestId(summary.latestId())
                        .setSettings(toProto(summary.settings()));
        summary.type().ifPresent(type -> message.setType(toProto(type)));
        return message.build();
    }

    public static SubjectSummary fromProto(dev.weir.api.v1.SubjectSummary message) {
        return new SubjectSummary(
                message.getSubject(),
                message.getVersionsList(),
                message.getDeletedVersionsList(),
                message.getLatestId(),
                fromProto(message.getType()),
                fromProto(message.getSettings()));
    }

    public static ListSchemaVersionsRequest toProto(VersionQuery query) {
        return ListSchemaVersionsRequest.newBuilder()
                .setSubject(query.subject())
                .setExact(query.isExact())
                .setIncludeDeleted(query.includesDeleted())
                .setLatestOnly(query.isLatestOnly())
                .setOmitContent(query.omitsContent())
                .setAfterSubject(query.afterSubject())
                .setAfterVersion(query.afterVersion())
                .setAllowStale(query.allowsStale())
                .build();
    }

    public static VersionQuery fromProto(ListSchemaVersionsRequest message) {
        return new VersionQuery(
                message.getSubject(),
                message.getExact(),
                message.getIncludeDeleted(),
                message.getLatestOnly(),
                message.getOmitContent(),
                message.getAfterSubject(),
                message.getAfterVersion(),
                message.getAllowStale());
    }

    public static AlterSchemaSettingsRequest toProto(String subject, SchemaSettings.Change change) {
        return AlterSchemaSettingsRequest.newBuilder()
                .setSubject(subject)
                .setSettings(toProto(change.values()))
                .setClearConfig(change.clearsConfig())
                .setClearMode(change.clearsMode())
                .setForce(change.isForced())
                .build();
    }

    public static SchemaSettings.Change fromProto(AlterSchemaSettingsRequest message) {
        return new SchemaSettings.Change(
                fromProto(message.getSettings()),
                message.getClearConfig(),
                message.getClearMode(),
                message.getForce());
    }

    public static DescribeSchemaRegistryResponse toProto(SchemaService.Statistics statistics) {
        return DescribeSchemaRegistryResponse.newBuilder()
                .setSubjectCount(statistics.subjectCount())
                .setSchemaCount(statistics.schemaCount())
                .setHighestId(statistics.highestId())
                .setUsedBytes(statistics.usedBytes())
                .setMaxBytes(statistics.maxBytes())
                .build();
    }

    public static SchemaService.Statistics fromProto(DescribeSchemaRegistryResponse message) {
        return new SchemaService.Statistics(
                message.getSubjectCount(),
                message.getSchemaCount(),
                message.getHighestId(),
                message.getUsedBytes(),
                message.getMaxBytes());
    }

    public static dev.weir.api.v1.SchemaType toProto(SchemaType value) {
        return switch (value) {
            case AVRO -> dev.weir.api.v1.SchemaType.SCHEMA_TYPE_AVRO;
            case PROTOBUF -> dev.weir.api.v1.SchemaType.SCHEMA_TYPE_PROTOBUF;
            case JSON -> dev.weir.api.v1.SchemaType.SCHEMA_TYPE_JSON;
        };
    }

    private static Optional<SchemaType> fromProto(dev.weir.api.v1.SchemaType value) {
        return switch (value) {
            case SCHEMA_TYPE_UNSPECIFIED -> Optional.empty();
            case SCHEMA_TYPE_AVRO -> Optional.of(SchemaType.AVRO);
            case SCHEMA_TYPE_PROTOBUF -> Optional.of(SchemaType.PROTOBUF);
            case SCHEMA_TYPE_JSON -> Optional.of(SchemaType.JSON);
            case UNRECOGNIZED -> throw badField("definition.type", "has an unknown value");
        };
    }

    private static SchemaCompatibility toProto(CompatibilityLevel value) {
        return switch (value) {
            case NONE -> SchemaCompatibility.SCHEMA_COMPATIBILITY_NONE;
            case BACKWARD -> SchemaCompatibility.SCHEMA_COMPATIBILITY_BACKWARD;
            case BACKWARD_TRANSITIVE ->
                    SchemaCompatibility.SCHEMA_COMPATIBILITY_BACKWARD_TRANSITIVE;
            case FORWARD -> SchemaCompatibility.SCHEMA_COMPATIBILITY_FORWARD;
            case FORWARD_TRANSITIVE -> SchemaCompatibility.SCHEMA_COMPATIBILITY_FORWARD_TRANSITIVE;
            case FULL -> SchemaCompatibility.SCHEMA_COMPATIBILITY_FULL;
            case FULL_TRANSITIVE -> SchemaCompatibility.SCHEMA_COMPATIBILITY_FULL_TRANSITIVE;
        };
    }

    private static Optional<CompatibilityLevel> fromProto(SchemaCompatibility value) {
        return switch (value) {
            case SCHEMA_COMPATIBILITY_UNSPECIFIED -> Optional.empty();
            case SCHEMA_COMPATIBILITY_NONE -> Optional.of(CompatibilityLevel.NONE);
            case SCHEMA_COMPATIBILITY_BACKWARD -> Optional.of(CompatibilityLevel.BACKWARD);
            case SCHEMA_COMPATIBILITY_BACKWARD_TRANSITIVE ->
                    Optional.of(CompatibilityLevel.BACKWARD_TRANSITIVE);
            case SCHEMA_COMPATIBILITY_FORWARD -> Optional.of(CompatibilityLevel.FORWARD);
            case SCHEMA_COMPATIBILITY_FORWARD_TRANSITIVE ->
                    Optional.of(CompatibilityLevel.FORWARD_TRANSITIVE);
            case SCHEMA_COMPATIBILITY_FULL -> Optional.of(CompatibilityLevel.FULL);
            case SCHEMA_COMPATIBILITY_FULL_TRANSITIVE ->
                    Optional.of(CompatibilityLevel.FULL_TRANSITIVE);
            case UNRECOGNIZED -> throw badField("settings.compatibility", "has an unknown value");
        };
    }

    private static dev.weir.api.v1.SchemaMode toProto(SchemaMode value) {
        return switch (value) {
            case READWRITE -> dev.weir.api.v1.SchemaMode.SCHEMA_MODE_READWRITE;
            case READONLY -> dev.weir.api.v1.SchemaMode.SCHEMA_MODE_READONLY;
            case READONLY_OVERRIDE -> dev.weir.api.v1.SchemaMode.SCHEMA_MODE_READONLY_OVERRIDE;
            case IMPORT -> dev.weir.api.v1.SchemaMode.SCHEMA_MODE_IMPORT;
        };
    }

    private static Optional<SchemaMode> fromProto(dev.weir.api.v1.SchemaMode value) {
        return switch (value) {
            case SCHEMA_MODE_UNSPECIFIED -> Optional.empty();
            case SCHEMA_MODE_READWRITE -> Optional.of(SchemaMode.READWRITE);
            case SCHEMA_MODE_READONLY -> Optional.of(SchemaMode.READONLY);
            case SCHEMA_MODE_READONLY_OVERRIDE -> Optional.of(SchemaMode.READONLY_OVERRIDE);
            case SCHEMA_MODE_IMPORT -> Optional.of(SchemaMode.IMPORT);
            case UNRECOGNIZED -> throw badField("settings.mode", "has an unknown value");
        };
    }

    private static UUID guid(String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException _) {
            throw badField("guid", "must be a UUID");
        }
    }

    private static ApiException badField(String field, String description) {
        return new ApiException(ApiError.badField(field, description));
    }
}
