// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import com.google.common.collect.Maps;

import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.apply.core.ClusterState;
import dev.weir.cli.apply.core.Scope;
import dev.weir.cli.apply.core.SubjectSettings;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.config.ConfigValues;
import dev.weir.cli.schema.SchemaText;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.text.DisplayText;

import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Writes a cluster's state as cluster files. The same state always gives the same files. Not
/// thread-safe.
public final class ClusterFileWriter {
    private static final String JSON_SCHEMA_FILE = "cluster-files.schema.json";
    private static final int MAX_FILE_NAME_CHARS = 100;

    private final ClusterState cluster;
    private final Scope scope;
    private final Consumer<String> warnings;
    private final Map<String, String> files = new LinkedHashMap<>();
    private final SortedSet<String> omittedSubjects = new TreeSet<>();

    private ClusterFileWriter(ClusterState cluster, Scope scope, Consumer<String> warnings) {
        this.cluster = cluster;
        this.scope = scope;
        this.warnings = warnings;
    }

    /// Fails unless a directory is new or has only hidden entries, so that no file is overwritten.
    public static void requireEmpty(Path directory) throws IOException {
        if (Files.exists(directory) && !ClusterFileReader.visibleEntries(directory).isEmpty()) {
            throw new CommandFailedException(
                    directory + " is not empty: export to a new directory, and compare the two");
        }
    }

    /// Writes the part of a cluster that is in a scope, and returns the paths of the YAML files.
    ///
    /// @param scope the files also declare it, unless it is [Scope#EVERYTHING] or ACLs may have
    ///   hidden a part of it. Permission to delete then needs a deliberate edit
    /// @param warnings is told what the files leave out
    public static List<Path> write(
            ClusterState cluster, Scope scope, Path directory, Consumer<String> warnings)
            throws IOException {
        var written = new ArrayList<Path>();
        for (var file : new ClusterFileWriter(cluster, scope, warnings).format().entrySet()) {
            var path = directory.resolve(file.getKey());
            Files.createDirectories(path.toAbsolutePath().getParent());
            Files.writeString(path, file.getValue());
            if (file.getKey().endsWith(".yaml")) {
                written.add(path);
            }
        }
        return written;
    }

    private Map<String, String> format() {
        files.put(JSON_SCHEMA_FILE, FileFormat.jsonSchema());
        if (scope.hasCluster()) {
            var settings = new TreeMap<String, String>();
            cluster.initialSettings().ifPresent(settings::putAll);
            settings.putAll(cluster.settings());
            addUnlessEmpty("cluster", typed(settings));
            addUnlessEmpty("quotas", quotas());
            addUnlessEmpty(
                    "registry", typed(SubjectSettings.of(cluster.registry().settingsOf(""))));
        }
        // This file always exists, so that the export of an empty cluster can be applied.
        add("topics", topics());
        addUnlessEmpty(
                "groups",
                Maps.transformValues(
                        Maps.filterKeys(cluster.groups(), scope::hasGroup),
                        ClusterFileWriter::typed));
        addUnlessEmpty("acls", acls());
        addUnlessEmpty("subjects", subjects());
        if (scope.equals(Scope.EVERYTHING)) {
            return files;
        }
        if (cluster.restrictsCaller()) {
            warnings.accept(
                    "the files declare no scope, because --prune would delete what this user cannot"
                            + " see: export as a super user, or check the files and add a scope");
        } else {
            // The scope comes last, so that an interrupted export cannot be used to prune.
            add("scope", scope());
        }
        return files;
    }

    private void addUnlessEmpty(String section, Object content) {
        if (!content.equals(Map.of()) && !content.equals(List.of())) {
            add(section, content);
        }
    }

    private void add(String section, Object content) {
        files.put(
                section + ".yaml",
                "# yaml-language-server: $schema=%s\n%s"
                        .formatted(JSON_SCHEMA_FILE, YamlWriter.format(Map.of(section, content))));
    }

    /// Gives settings the units and types with which a person would write them.
    private static Map<String, Object> typed(SortedMap<String, String> settings) {
        var typed = new LinkedHashMap<String, Object>();
        settings.forEach(
                (key, value) -> {
                    var text = ConfigValues.readable(key, value);
                    boolean isNumeric =
                            ConfigValues.isNumeric(key) || QuotaKey.ofConfigName(key).isPresent();
                    if (isNumeric && text.equals(value)) {
                        typed.put(key, new BigDecimal(value));
                    } else {
                        typed.put(key, text.matches("true|false") ? Boolean.valueOf(text) : text);
                    }
                });
        return typed;
    }

    private Map<String, Object> scope() {
        var content = new LinkedHashMap<String, Object>();
        content.put("topics", scope.topics());
        content.put("groups", scope.groups());
        content.put("transactional-ids", scope.transactionalIds());
        content.put("subjects", scope.subjects());
        if (!omittedSubjects.isEmpty()) {
            content.put("except", omittedSubjects);
        }
        return content;
    }

    private Map<String, Object> topics() {
        var topics = new LinkedHashMap<String, Object>();
        for (var entry : Maps.filterKeys(cluster.topics(), scope::hasTopic).entrySet()) {
            var topic = entry.getValue();
            var content = new LinkedHashMap<String, Object>();
            content.put("partitions", topic.partitions());
            if (topic.replicationFactors().size() == 1) {
                content.put("replication-factor", topic.replicationFactors().first());
            }
            if (!topic.configs().isEmpty()) {
                content.put("config", typed(topic.configs()));
            }
            topics.put(entry.getKey(), content);
        }
        return topics;
    }

    /// Makes one entry of all resources on which a user has the same operations from one host.
    private List<Map<String, Object>> acls() {
        // An ACL with the operation ALL stands for its user, host, permission and resource.
        var operations = new TreeMap<Acl, List<String>>();
        for (var acl : cluster.acls()) {
            if (scope.hasAcl(acl)) {
                operations
                        .computeIfAbsent(withAllOperations(acl), _ -> new ArrayList<>())
                        .add(FileFormat.word(acl.operation()));
            }
        }
        var entries = new LinkedHashMap<String, List<Acl>>();
        operations.forEach(
                (acl, words) ->
                        entries.computeIfAbsent(
                                        acl.permission()
                                                + " "
                                                + acl.host()
                                                + words
                                                + acl.principal(),
                                        _ -> new ArrayList<>())
                                .add(acl));
        return entries.values().stream()
                .map(
                        acls ->
                                aclEntry(
                                        acls,
                                        Objects.requireNonNull(operations.get(acls.getFirst()))))
                .toList();
    }

    private static Acl withAllOperations(Acl acl) {
        return new Acl(
                acl.resourceType(),
                acl.patternType(),
                acl.resourceName(),
                acl.principal(),
                acl.host(),
                AclOperation.ALL,
                acl.permission());
    }

    private static Map<String, Object> aclEntry(List<Acl> resources, List<String> operations) {
        var first = resources.getFirst();
        var entry = new LinkedHashMap<String, Object>();
        entry.put("user", userText(first.principal().substring(Acl.USER_PREFIX.length())));
        entry.put(FileFormat.word(first.permission()), operations);
        FileFormat.ACL_RESOURCES.forEach(
                (type, key) ->
                        entry.put(
                                key,
                                resources.stream()
                                        .filter(acl -> acl.resourceType() == type)
                                        .map(Scope::patternOf)
                                        .toList()));
        entry.values().removeIf(List.of()::equals);
        if (resources.stream().anyMatch(acl -> acl.resourceType() == AclResourceType.CLUSTER)) {
            entry.put("cluster", true);
        }
        if (!first.host().equals(Acl.WILDCARD)) {
            entry.put("hosts", List.of(first.host()));
        }
        return entry;
    }

    /// The parser removes one `User:` from the start of a name.
    private static String userText(String name) {
        return name.startsWith(Acl.USER_PREFIX) ? Acl.USER_PREFIX + name : name;
    }

    private List<Map<String, Object>> quotas() {
        var quotas = new ArrayList<Map<String, Object>>();
        cluster.quotas()
                .forEach(
                        (entity, limits) -> {
                            var entry = new LinkedHashMap<String, Object>();
                            putPart(entry, "user", entity.user());
                            entry.computeIfPresent("user", (_, name) -> userText(name.toString()));
                            putPart(entry, "client-id", entity.clientId());
                            putPart(entry, "ip", entity.ip());
                            entry.putAll(typed(limits));
                            quotas.add(entry);
                        });
        return quotas;
    }

    private static void putPart(Map<String, Object> entry, String key, QuotaEntity.Part part) {
        if (part instanceof QuotaEntity.Named(var name)) {
            entry.put(key, name);
        } else if (part instanceof QuotaEntity.Default) {
            entry.put("default-" + key, true);
        }
    }

    private Map<String, Object> subjects() {
        var registry = cluster.registry();
        var versions = new TreeMap<String, List<SchemaVersion>>();
        registry.settings().keySet().forEach(name -> versions.put(name, new ArrayList<>()));
        registry.versions().stream()
                .filter(
                        each ->
                                !each.getDeleted()
                                        && !registry.settingsOf(each.getSubject()).hasAlias())
                .sorted(Comparator.comparingInt(SchemaVersion::getVersion))
                .forEach(
                        each ->
                                versions.computeIfAbsent(each.getSubject(), _ -> new ArrayList<>())
                                        .add(each));
        var subjects = new LinkedHashMap<String, Object>();
        for (var entry : Maps.filterKeys(versions, scope::hasSubject).entrySet()) {
            var settings = registry.settingsOf(entry.getKey());
            if (hasContract(settings)
                    || entry.getValue().stream().anyMatch(ClusterFileWriter::hasContract)) {
                omittedSubjects.add(entry.getKey());
                continue;
            }
            var content = typed(SubjectSettings.of(settings));
            if (!entry.getValue().isEmpty()) {
                content.put("versions", entry.getValue().stream().map(this::version).toList());
            }
            if (!content.isEmpty()) {
                subjects.put(entry.getKey(), content);
            }
        }
        warnAboutContracts();
        return subjects;
    }

    /// Rules can contain secrets. A schema without its rules, such as encryption, would be wrong.
    private void warnAboutContracts() {
        var omitted = new ArrayList<String>();
        if (hasContract(cluster.registry().settingsOf(""))) {
            omitted.add("the registry's default metadata and rules");
        }
        omittedSubjects.forEach(name -> omitted.add("subject " + name));
        if (!omitted.isEmpty()) {
            warnings.accept(
                    "metadata and rules can contain secrets, so the files leave out %s: 'weir schema import' copies them"
                            .formatted(DisplayText.abbreviatedList(omitted)));
        }
    }

    private static boolean hasContract(SchemaSettings settings) {
        return hasContent(
                settings.getDefaultMetadataJson(),
                settings.getOverrideMetadataJson(),
                settings.getDefaultRuleSetJson(),
                settings.getOverrideRuleSetJson());
    }

    private static boolean hasContract(SchemaVersion version) {
        var definition = version.getDefinition();
        return hasContent(definition.getMetadataJson(), definition.getRuleSetJson());
    }

    private static boolean hasContent(String... objects) {
        return Stream.of(objects).anyMatch(json -> !json.isEmpty() && !json.equals("{}"));
    }

    private Map<String, Object> version(SchemaVersion version) {
        var definition = version.getDefinition();
        // An id has one schema, so two subjects that get the same file name also have the same
        // text.
        var name = version.getSubject().replaceAll("[^\\w.-]", "_");
        var file =
                "schemas/%s.%d%s"
                        .formatted(
                                name.substring(0, Math.min(name.length(), MAX_FILE_NAME_CHARS)),
                                version.getId(),
                                SchemaText.fileEnding(definition.getType()));
        files.put(file, SchemaText.indented(definition).stripTrailing() + "\n");
        var entry = new LinkedHashMap<String, Object>();
        entry.put("file", file);
        entry.put("version", version.getVersion());
        entry.put("id", version.getId());
        entry.put("guid", version.getGuid());
        var references = new LinkedHashMap<String, String>();
        definition
                .getReferencesList()
                .forEach(
                        to ->
                                references.putIfAbsent(
                                        to.getName(), to.getSubject() + ":" + to.getVersion()));
        if (!references.isEmpty()) {
            entry.put("references", references);
        }
        return entry;
    }
}
