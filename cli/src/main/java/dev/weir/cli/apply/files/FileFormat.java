// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import com.google.gson.GsonBuilder;

import dev.weir.cli.apply.core.Scope;
import dev.weir.cli.apply.core.SubjectSettings;
import dev.weir.cli.apply.files.Shape.Field;
import dev.weir.cli.apply.files.Shape.Fields;
import dev.weir.cli.apply.files.Shape.ListOf;
import dev.weir.cli.apply.files.Shape.Named;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.text.TextEscaper;
import dev.weir.common.validation.GroupIdValidator;
import dev.weir.common.validation.TopicNameValidator;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// Defines the keys and values of cluster files. The parser and the JSON Schema for editors both
/// follow from this definition, which takes the settings from [ConfigKeys]. Stateless.
public final class FileFormat {

    /// The key under which an ACL lists the resources of each type, except for the cluster.
    static final Map<AclResourceType, String> ACL_RESOURCES =
            ImmutableMap.of(
                    AclResourceType.TOPIC, "topics",
                    AclResourceType.GROUP, "groups",
                    AclResourceType.TRANSACTIONAL_ID, "transactional-ids",
                    AclResourceType.DELEGATION_TOKEN, "delegation-tokens",
                    AclResourceType.USER, "user-resources");

    private static final Shape PATTERNS = new ListOf(TextShapes.checked(Scope::validatePattern));

    /// One YAML document.
    static final Shape DOCUMENT =
            Fields.of(
                    new Field("scope", scope(), "What --prune may delete if the files lack it."),
                    new Field(
                            "cluster",
                            settings(ConfigKey.Level.CLUSTER),
                            "All settings of the cluster, including the defaults for topics."),
                    new Field("topics", topics(), "Topics by name."),
                    new Field("groups", groups(), "The settings of groups and queues, by name."),
                    new Field("acls", new ListOf(acl()), "Permissions of users."),
                    new Field("quotas", new ListOf(quota()), "Limits of clients on each node."),
                    new Field(
                            "registry",
                            Fields.of(registrySettings()),
                            "The settings that subjects inherit."),
                    new Field("subjects", subjects(), "The schema registry's subjects by name."));

    private FileFormat() {}

    /// Returns the JSON Schema of a document, in draft 7, which most editors support.
    public static String jsonSchema() {
        var schema = new HashMap<>(DOCUMENT.toJsonSchema());
        schema.put("$schema", "http://json-schema.org/draft-07/schema#");
        schema.put("title", "Weir cluster file");
        return new GsonBuilder()
                        .setPrettyPrinting()
                        .disableHtmlEscaping()
                        .create()
                        .toJson(sorted(schema))
                + "\n";
    }

    private static Object sorted(Object value) {
        return switch (value) {
            case Map<?, ?> map -> new TreeMap<>(Maps.transformValues(map, FileFormat::sorted));
            case List<?> list -> list.stream().map(FileFormat::sorted).toList();
            default -> value;
        };
    }

    /// Returns whether files manage a setting. Nodes maintain the others, which would therefore
    /// always differ.
    public static boolean isManaged(String key) {
        return ConfigKeys.key(key).or(() -> GroupConfigKeys.key(key)).isPresent()
                && !SchemaConfigKeys.isMaintainedByRegistry(key)
                && !key.equals(GroupConfigKeys.DEAD_LETTER_PRINCIPAL.name());
    }

    /// Returns the word for a constant, such as `describe-configs`.
    static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /// Returns the constant for a [#word].
    static <E extends Enum<E>> E constant(Class<E> type, String word) {
        return Enum.valueOf(type, word.toUpperCase(Locale.ROOT).replace('-', '_'));
    }

    private static Shape scope() {
        return Fields.of(
                new Field("topics", PATTERNS, "Topics and their ACLs: names, 'prefix*' or '*'."),
                new Field("groups", PATTERNS, "The settings and ACLs of groups."),
                new Field("transactional-ids", PATTERNS, "The ACLs of transactional ids."),
                new Field("subjects", PATTERNS, "Subjects of the schema registry."),
                new Field(
                        "cluster", TextShapes.BOOLEAN, "All quotas, and the ACLs on the cluster."),
                new Field("except", PATTERNS, "Names of any kind that are never deleted."));
    }

    private static Shape settings(ConfigKey.Level level) {
        return Fields.of(
                Stream.of(ConfigKeys.all(), ConfigKeys.ignored(), GroupConfigKeys.all())
                        .flatMap(Collection::stream)
                        .filter(key -> key.levels().contains(level) && isManaged(key.name()))
                        .map(
                                key ->
                                        new Field(
                                                key.name(),
                                                TextShapes.setting(key, level),
                                                key.doc())));
    }

    private static Shape topics() {
        var count = TextShapes.positive(Integer.MAX_VALUE);
        return new Named(
                TextShapes.checked(FileFormat::validateTopic),
                Fields.of(
                        new Field(
                                "partitions",
                                count,
                                "The number of partitions, which can only grow. If omitted, any"
                                        + " number is accepted."),
                        new Field(
                                "replication-factor",
                                count,
                                "The number of replicas of each partition. If omitted, any number"
                                        + " is accepted."),
                        new Field(
                                "config",
                                settings(ConfigKey.Level.TOPIC),
                                "All of the topic's own settings. Others are reset.")));
    }

    private static Optional<String> validateTopic(String name) {
        return TopicNameValidator.isInternal(name)
                ? Optional.of("files cannot declare an internal topic: use 'weir topic alter'")
                : TopicNameValidator.validate(name);
    }

    private static Shape groups() {
        return new Named(
                TextShapes.checked(
                        name -> GroupIdValidator.validate(name).map(rule -> "the name " + rule)),
                settings(ConfigKey.Level.GROUP));
    }

    private static Shape acl() {
        var operations =
                new ListOf(
                        TextShapes.choice(
                                Stream.of(AclOperation.values()).map(FileFormat::word).toList()));
        var fields =
                Stream.of(
                        new Field("user", TextShapes.ANY, "A user's name, or '*' for every user."),
                        new Field("allow", operations, "The operations to allow on each resource."),
                        new Field("deny", operations, "The operations to deny on each resource."),
                        new Field(
                                "cluster",
                                TextShapes.BOOLEAN,
                                "Whether the cluster is a resource."),
                        new Field(
                                "hosts",
                                new ListOf(TextShapes.address(/* allowsWildcard= */ true)),
                                "The IP addresses of the clients. Default: all."));
        var resources =
                ACL_RESOURCES.values().stream()
                        .map(
                                key ->
                                        new Field(
                                                key,
                                                PATTERNS,
                                                "Resources: names, 'prefix*' or '*'."));
        return Fields.of(Stream.concat(fields, resources)).requiring("user");
    }

    private static Shape quota() {
        var name =
                TextShapes.checked(
                        text ->
                                Optional.of(
                                                "'*' is not a wildcard in a quota: use a 'default-'"
                                                        + " key")
                                        .filter(_ -> text.equals(Acl.WILDCARD)));
        var each = "Each one that has no quota of its own.";
        var entity =
                Stream.of(
                        new Field("user", name, "A user's name."),
                        new Field("default-user", TextShapes.BOOLEAN, each),
                        new Field("client-id", name, "A client id. May be combined with a user."),
                        new Field("default-client-id", TextShapes.BOOLEAN, each),
                        new Field(
                                "ip",
                                TextShapes.address(/* allowsWildcard= */ false),
                                "An IP address."),
                        new Field("default-ip", TextShapes.BOOLEAN, each));
        var limits =
                Stream.of(QuotaKey.values())
                        .map(
                                key ->
                                        new Field(
                                                key.configName(),
                                                TextShapes.limit(key),
                                                "A limit on each node; see 'weir quota set"
                                                        + " --help'."));
        return Fields.of(Stream.concat(entity, limits));
    }

    private static Stream<Field> registrySettings() {
        return Stream.of(
                new Field(
                        SubjectSettings.COMPATIBILITY,
                        TextShapes.choice(SubjectSettings.LEVELS),
                        "The rule for a new version."),
                new Field(
                        SubjectSettings.NORMALIZE,
                        TextShapes.BOOLEAN,
                        "Whether equivalent schemas get the same id."));
    }

    private static Shape subjects() {
        var name =
                TextShapes.checked(
                        text -> Optional.of("the subject is empty").filter(_ -> text.isEmpty()));
        var fields =
                Stream.of(
                        new Field(
                                SubjectSettings.ALIAS,
                                name,
                                "The subject that this name stands for."),
                        new Field(
                                "versions",
                                new ListOf(version()),
                                "The schemas, oldest first. Those that the subject lacks are"
                                        + " registered."));
        return new Named(name, Fields.of(Stream.concat(registrySettings(), fields)));
    }

    private static Shape version() {
        var guid =
                TextShapes.checked(
                        text ->
                                Optional.of(TextEscaper.quote(text) + " is not a UUID")
                                        .filter(
                                                _ ->
                                                        !text.matches(
                                                                "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}")));
        return new Shape.Abbreviable(
                Fields.of(
                                new Field(
                                        "file",
                                        TextShapes.ANY,
                                        "The path of an .avsc, .proto or .json file, relative to"
                                                + " this file."),
                                new Field(
                                        "type",
                                        TextShapes.choice(List.of("avro", "protobuf", "json")),
                                        "Needed for a .json file, unless it ends in .schema.json."),
                                new Field(
                                        "references",
                                        new Named(TextShapes.ANY, TextShapes.ANY),
                                        "SUBJECT or SUBJECT:VERSION for each type name, import path"
                                                + " or $ref that the schema uses."),
                                new Field(
                                        "version",
                                        TextShapes.positive(Integer.MAX_VALUE - 1),
                                        "The number that references use, and that is kept with the"
                                                + " id."),
                                new Field(
                                        "id",
                                        TextShapes.positive(SchemaConfigKeys.MAX_RESTORED_ID - 1),
                                        "The id to keep if it is free. Omit it for a new schema."),
                                new Field("guid", guid, "The GUID to keep with the id."))
                        .requiring("file"));
    }
}
