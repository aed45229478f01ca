// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaType;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.apply.core.DesiredState;
import dev.weir.cli.apply.core.Location;
import dev.weir.cli.apply.core.Problem;
import dev.weir.cli.apply.core.Scope;
import dev.weir.cli.argument.SmallFiles;
import dev.weir.cli.argument.SubjectArgument;
import dev.weir.cli.argument.UserNameConverter;
import dev.weir.cli.schema.SchemaText;
import dev.weir.cli.security.AclText;
import dev.weir.common.security.Acl;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclPatternType;
import dev.weir.common.security.AclPermission;
import dev.weir.common.security.AclResourceType;
import dev.weir.common.security.QuotaChange;
import dev.weir.common.security.QuotaEntity;
import dev.weir.common.security.QuotaKey;
import dev.weir.common.security.SecurityValidator;
import dev.weir.common.text.TextEscaper;

import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/// Combines documents that match [FileFormat] into a [DesiredState], and checks the rules that
/// involve several keys or files. Not thread-safe.
final class DesiredStateBuilder {
    private final List<Problem> problems;
    private final List<Value> scopes = new ArrayList<>();
    private final Map<String, Location> declared = new HashMap<>();
    private final SortedMap<String, DesiredState.Topic> topics = new TreeMap<>();
    private final SortedMap<String, DesiredState.Settings> groups = new TreeMap<>();
    private final SortedMap<Acl, Location> acls = new TreeMap<>();
    private final SortedMap<QuotaEntity, DesiredState.Settings> quotas = new TreeMap<>();
    private final SortedMap<String, DesiredState.Subject> subjects = new TreeMap<>();
    private Optional<DesiredState.Settings> cluster = Optional.empty();

    /// @param problems receives all errors
    DesiredStateBuilder(List<Problem> problems) {
        this.problems = problems;
    }

    void add(Value document) {
        document.find("scope").ifPresent(scopes::add);
        document.find("cluster").ifPresent(this::addCluster);
        document.get("topics").fields().forEach(this::addTopic);
        document.get("groups").fields().forEach(this::addGroup);
        document.get("acls").items().forEach(this::addAcls);
        document.get("quotas").items().forEach(this::addQuota);
        document.find("registry").ifPresent(registry -> addSubject("", registry));
        document.get("subjects").fields().forEach(this::addSubject);
    }

    DesiredState build() {
        var scope =
                new Scope(
                        patterns("topics"),
                        patterns("groups"),
                        patterns("transactional-ids"),
                        patterns("subjects"),
                        patterns("except"),
                        scopes.stream().anyMatch(each -> each.flag("cluster")));
        return new DesiredState(
                scopes.stream()
                        .findFirst()
                        .map(first -> new DesiredState.DeclaredScope(scope, first.at())),
                cluster,
                topics,
                groups,
                acls,
                quotas,
                subjects);
    }

    private List<String> patterns(String key) {
        return scopes.stream().flatMap(scope -> scope.texts(key).stream()).toList();
    }

    private void requireOnce(String resource, Value declaration) {
        var earlier = declared.putIfAbsent(resource, declaration.at());
        if (earlier != null) {
            refuse(
                    declaration,
                    resource + " is also declared at " + earlier.position() + ": remove one");
        }
    }

    private void refuse(Value value, String message) {
        problems.add(new Problem(value.at(), message));
    }

    private void addCluster(Value settings) {
        requireOnce("the cluster", settings);
        cluster =
                Optional.of(new DesiredState.Settings(settings.settings(_ -> true), settings.at()));
    }

    private void addTopic(String name, Value topic) {
        requireOnce("topic " + name, topic);
        topics.put(
                name,
                new DesiredState.Topic(
                        topic.number("partitions"),
                        topic.number("replication-factor"),
                        topic.get("config").settings(_ -> true),
                        topic.at()));
    }

    private void addGroup(String name, Value group) {
        requireOnce("group " + name, group);
        groups.put(name, new DesiredState.Settings(group.settings(_ -> true), group.at()));
    }

    /// Adds one ACL for each combination of operation, resource and host.
    private void addAcls(Value entry) {
        var resources = new ArrayList<Map.Entry<AclResourceType, String>>();
        FileFormat.ACL_RESOURCES.forEach(
                (type, key) ->
                        entry.texts(key).forEach(name -> resources.add(Map.entry(type, name))));
        if (entry.flag("cluster")) {
            resources.add(Map.entry(AclResourceType.CLUSTER, Acl.CLUSTER_NAME));
        }
        var hosts = entry.find("hosts").isPresent() ? entry.texts("hosts") : List.of(Acl.WILDCARD);
        var all = new ArrayList<Acl>();
        for (var permission : AclPermission.values()) {
            for (var word : entry.texts(FileFormat.word(permission))) {
                var operation = FileFormat.constant(AclOperation.class, word);
                for (var resource : resources) {
                    hosts.forEach(
                            host -> all.add(acl(entry, resource, host, operation, permission)));
                }
            }
        }
        if (all.isEmpty()) {
            refuse(
                    entry,
                    "the entry names no ACL: it needs 'allow' or 'deny', and a resource such as"
                            + " 'topics', and 'hosts' must not be empty");
        }
        all.stream()
                .flatMap(acl -> SecurityValidator.acl(acl).stream())
                .findFirst()
                .ifPresent(message -> refuse(entry, message));
        all.forEach(acl -> acls.putIfAbsent(acl, entry.at()));
    }

    private static Acl acl(
            Value entry,
            Map.Entry<AclResourceType, String> resource,
            String host,
            AclOperation operation,
            AclPermission permission) {
        var prefix = AclText.prefix(resource.getValue());
        return new Acl(
                resource.getKey(),
                prefix.isPresent() ? AclPatternType.PREFIXED : AclPatternType.LITERAL,
                prefix.orElse(resource.getValue()),
                AclText.principal(entry.get("user").text()),
                host,
                operation,
                permission);
    }

    private void addQuota(Value quota) {
        var entity =
                new QuotaEntity(
                        part(quota, "user", new UserNameConverter()::convert),
                        part(quota, "client-id", UnaryOperator.identity()),
                        part(quota, "ip", UnaryOperator.identity()));
        var limits = quota.settings(key -> QuotaKey.ofConfigName(key).isPresent());
        var values = new TreeMap<QuotaKey, Optional<Double>>();
        limits.forEach(
                (key, limit) ->
                        values.put(
                                QuotaKey.ofConfigName(key).orElseThrow(),
                                Optional.of(Double.valueOf(limit))));
        SecurityValidator.quotaChange(new QuotaChange(entity, values))
                .ifPresentOrElse(
                        message -> refuse(quota, message),
                        () -> requireOnce("the quota of " + entity.describe(), quota));
        quotas.put(entity, new DesiredState.Settings(limits, quota.at()));
    }

    private QuotaEntity.Part part(Value quota, String key, UnaryOperator<String> toName) {
        var name = quota.find(key);
        boolean isDefault = quota.flag("default-" + key);
        if (name.isEmpty()) {
            return isDefault ? QuotaEntity.DEFAULT : QuotaEntity.ABSENT;
        }
        if (isDefault) {
            refuse(name.get(), "it cannot be combined with 'default-" + key + "': remove one");
        }
        return new QuotaEntity.Named(toName.apply(name.get().text()));
    }

    private void addSubject(String name, Value subject) {
        requireOnce(name.isEmpty() ? "the registry" : "subject " + name, subject);
        var versions = new ArrayList<DesiredState.Version>();
        int lastNumber = 0;
        for (var entry : subject.get("versions").items()) {
            int number = entry.number("version");
            if (number != 0 && number <= lastNumber) {
                refuse(
                        entry.get("version"),
                        "version %d follows version %d: list each once, oldest first"
                                .formatted(number, lastNumber));
            }
            lastNumber = Math.max(lastNumber, number);
            var version =
                    SchemaVersion.newBuilder()
                            .setSubject(name)
                            .setVersion(number)
                            .setId(entry.number("id"))
                            .setGuid(entry.get("guid").text())
                            .setDefinition(definition(entry));
            versions.add(new DesiredState.Version(version.build(), entry.at()));
        }
        subjects.put(
                name,
                new DesiredState.Subject(
                        subject.settings(key -> !key.equals("versions")), versions, subject.at()));
    }

    private SchemaDefinition definition(Value entry) {
        var definition = SchemaDefinition.newBuilder();
        for (var reference : entry.get("references").fields().entrySet()) {
            var target = SubjectArgument.parse(reference.getValue().text());
            definition
                    .addReferencesBuilder()
                    .setName(reference.getKey())
                    .setSubject(target.subject())
                    .setVersion(target.version());
        }
        var file = entry.get("file");
        // Errors quote a schema, so a pull request must not be able to name just any file of a CI
        // job.
        if (!file.text().matches("[^\\x00]*\\.(avsc|proto|json)")) {
            refuse(
                    file,
                    TextEscaper.quote(file.text())
                            + " does not end in .avsc, .proto or .json: rename it");
            return definition.build();
        }
        entry.find("type")
                .map(
                        type ->
                                SchemaType.valueOf(
                                        "SCHEMA_TYPE_" + type.text().toUpperCase(Locale.ROOT)))
                .or(() -> SchemaText.typeOfFile(file.text()))
                .ifPresentOrElse(
                        definition::setType,
                        () ->
                                refuse(
                                        file,
                                        "the name does not show the schema's type: add 'type: avro'"
                                                + " or 'type: json'"));
        var path = Path.of(file.at().file()).resolveSibling(file.text());
        try (var reader = new YamlUnicodeReader(new ByteArrayInputStream(SmallFiles.read(path)))) {
            definition.setText(reader.readAllAsString());
        } catch (IOException e) {
            refuse(file, path + ": " + ClusterFileReader.describe(e));
        }
        return definition.build();
    }
}
