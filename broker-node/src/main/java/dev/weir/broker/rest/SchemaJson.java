// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;

import dev.weir.broker.service.schema.model.ContractValues;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaRegistration;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.schema.SchemaType;

import java.io.StringReader;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Converts schemas from and to the JSON of the REST API.
final class SchemaJson {

    private SchemaJson() {}

    static SchemaDefinition definition(RequestJson body) {
        return definition(body, body.requiredText("schema"));
    }

    /// Reads a registration, which needs no text if it only changes the metadata or the rules.
    static SchemaDefinition registeredDefinition(RequestJson body) {
        // Rules select fields by their tags, so an ignored tag could leave a field unencrypted.
        for (var name : List.of("schemaTagsToAdd", "schemaTagsToRemove")) {
            if (!body.objects(name).isEmpty()) {
                throw unsupportedTags(name);
            }
        }
        if (body.text("propagateSchemaTags").filter(Boolean::parseBoolean).isPresent()) {
            throw unsupportedTags("propagateSchemaTags");
        }
        var definition = definition(body, body.text("schema").orElse(""));
        return definition.hasContract() && origin(body).isEmpty() ? definition : definition(body);
    }

    private static RestException unsupportedTags(String name) {
        return RequestJson.invalid(
                name,
                "is not supported; put the tags into the schema's text or into metadata.tags");
    }

    private static SchemaDefinition definition(RequestJson body, String text) {
        var type =
                body.constant(
                        "schemaType", SchemaType.class, RestException.INVALID_BODY, "schema type");
        return new SchemaDefinition(
                type.orElse(SchemaType.AVRO),
                text,
                body.objects("references").stream().map(SchemaJson::reference).toList(),
                body.objectText("metadata"),
                body.objectText("ruleSet"));
    }

    private static SchemaDefinition.Reference reference(RequestJson json) {
        return new SchemaDefinition.Reference(
                json.requiredText("name"),
                RequestTarget.withoutDefaultContext(json.requiredText("subject")),
                json.number("version")
                        .orElseThrow(() -> RequestJson.invalid("A reference", "needs a version")));
    }

    /// Returns the identity of an imported version. Some clients send 0 or -1 for an absent number.
    static Optional<SchemaRegistration.Origin> origin(RequestJson body) {
        int version = Math.max(0, body.number("version").orElse(0));
        return body.number("id")
                .filter(id -> id > 0)
                .map(
                        id ->
                                new SchemaRegistration.Origin(
                                        id, version, guid(body), false, false, false));
    }

    private static Optional<UUID> guid(RequestJson body) {
        try {
            return body.text("guid").filter(text -> !text.isEmpty()).map(UUID::fromString);
        } catch (IllegalArgumentException _) {
            throw RequestJson.invalid("guid", "must be a UUID");
        }
    }

    static JsonObject ofVersion(SchemaVersion version, String text) {
        var json = ofSubjectVersion(version.subject(), version.version());
        json.asMap().putAll(ofSchema(version.schema(), text).asMap());
        if (version.isDeleted()) {
            json.addProperty("deleted", true);
        }
        return json;
    }

    /// Returns the identifiers of a version, without its schema.
    static JsonObject ofIdentifiers(SchemaVersion version) {
        var json = ofSubjectVersion(version.subject(), version.version());
        json.addProperty("id", version.schema().id());
        json.addProperty("guid", version.schema().guid().toString());
        return json;
    }

    static JsonObject ofSubjectVersion(String subject, int version) {
        var json = new JsonObject();
        json.addProperty("subject", subject);
        json.addProperty("version", version);
        return json;
    }

    /// Omits the members that have their default values, as older clients expect.
    static JsonObject ofSchema(RegisteredSchema schema, String text) {
        var definition = schema.definition();
        var json = new JsonObject();
        json.addProperty("id", schema.id());
        json.addProperty("guid", schema.guid().toString());
        if (definition.type() != SchemaType.AVRO) {
            json.addProperty("schemaType", definition.type().name());
        }
        if (!definition.references().isEmpty()) {
            var references = new JsonArray();
            for (var reference : definition.references()) {
                var item = ofSubjectVersion(reference.subject(), reference.version());
                item.addProperty("name", reference.name());
                references.add(item);
            }
            json.add("references", references);
        }
        metadata(definition).ifPresent(metadata -> json.add("metadata", metadata));
        // Clients in other languages than Java rely on the registry for the defaults of a rule.
        stored(definition.ruleSetJson())
                .ifPresent(rules -> json.add("ruleSet", ContractValues.ofRuleSet(rules)));
        json.addProperty("schema", text);
        return json;
    }

    static Optional<JsonObject> metadata(SchemaDefinition definition) {
        return stored(definition.metadataJson()).map(ContractValues::ofMetadata);
    }

    /// Parses an object that the registry stores without interpreting it. A gRPC client can store
    /// one that this API would have rejected. It is omitted, so that it cannot fail a whole list.
    static Optional<JsonObject> stored(String text) {
        try {
            return text.isEmpty()
                    ? Optional.empty()
                    : Optional.of(RequestJson.parse(new StringReader(text)).members());
        } catch (RestException _) {
            return Optional.empty();
        }
    }
}
