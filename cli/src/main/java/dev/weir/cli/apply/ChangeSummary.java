// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import com.google.common.base.Joiner;

import dev.weir.cli.apply.core.Change;
import dev.weir.cli.apply.core.SettingsChange;
import dev.weir.cli.config.ConfigValues;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.security.AclText;
import dev.weir.cli.security.SecurityProtos;
import dev.weir.client.NewTopic;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.security.Acl;
import dev.weir.common.text.TextEscaper;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Describes a change for people and for JSON output.
///
/// @param action `create`, `update` or `delete`
/// @param kind the kind of resource, such as `topic`
/// @param name empty for the cluster and the registry
record ChangeSummary(String action, String kind, String name, List<String> details) {
    static final String CREATE = "create";
    static final String UPDATE = "update";
    static final String DELETE = "delete";

    static ChangeSummary of(Change change) {
        return switch (change) {
            case Change.ClusterUpdate(var settings, _) ->
                    new ChangeSummary(UPDATE, "cluster", "", details(settings));
            case Change.TopicCreation(var topic, _) ->
                    new ChangeSummary(CREATE, "topic", topic.name(), details(topic));
            case Change.TopicUpdate update -> {
                var details = details(update.settings());
                if (update.addsPartitions()) {
                    details.addFirst(
                            "partitions " + update.oldPartitions() + " -> " + update.partitions());
                }
                yield new ChangeSummary(UPDATE, "topic", update.topic(), details);
            }
            case Change.ReplicationUpdate(var topic, var before, int after, _) -> {
                var detail = "replication-factor " + Joiner.on('/').join(before) + " -> " + after;
                yield new ChangeSummary(UPDATE, "topic", topic, List.of(detail));
            }
            case Change.TopicDeletion(var topic, _, _) ->
                    new ChangeSummary(DELETE, "topic", topic, List.of());
            case Change.GroupUpdate(var group, var settings, _) ->
                    ofSettings("group settings", group, settings);
            case Change.AclCreation(var acl, _) -> ofAcl(CREATE, acl);
            case Change.AclDeletion(var acl, _) -> ofAcl(DELETE, acl);
            case Change.QuotaUpdate(var entity, var settings, _) ->
                    ofSettings("quota", entity.describe(), settings);
            case Change.SubjectUpdate(var subject, var settings, _, _) ->
                    subject.isEmpty()
                            ? new ChangeSummary(UPDATE, "registry", "", details(settings))
                            : ofSettings("subject settings", subject, settings);
            case Change.VersionCreation(var version, _) ->
                    new ChangeSummary(
                            CREATE,
                            "schema",
                            version.getSubject() + ":" + version.getVersion(),
                            version.getId() == 0 ? List.of() : List.of("id " + version.getId()));
            case Change.VersionDeletion(var subject, int version, _) ->
                    new ChangeSummary(DELETE, "schema", subject + ":" + version, List.of());
        };
    }

    private static ChangeSummary ofAcl(String action, Acl acl) {
        return new ChangeSummary(
                action, "acl", AclText.describe(SecurityProtos.binding(acl)), List.of());
    }

    private static ChangeSummary ofSettings(String kind, String name, SettingsChange settings) {
        if (settings.after().isEmpty()) {
            return new ChangeSummary(DELETE, kind, name, details(settings));
        }
        return new ChangeSummary(
                settings.before().isEmpty() ? CREATE : UPDATE, kind, name, details(settings));
    }

    private static List<String> details(NewTopic topic) {
        var details = new ArrayList<String>();
        if (topic.numPartitions() > 0) {
            details.add("partitions " + topic.numPartitions());
        }
        if (topic.replicationFactor() > 0) {
            details.add("replication-factor " + topic.replicationFactor());
        }
        topic.configs().forEach((key, value) -> details.add(key + " " + text(key, value)));
        return details;
    }

    private static List<String> details(SettingsChange settings) {
        var details = new ArrayList<String>();
        for (var key : settings.keys()) {
            var before = settings.before().get(key);
            var from = before == null ? "" : text(key, before) + " -> ";
            details.add(key + " " + from + text(key, settings.after().get(key)));
        }
        return details;
    }

    private static String text(String key, @Nullable String value) {
        if (value == null) {
            return "(default)";
        }
        var note = ConfigKeys.describeDeviation(key, value).map(text -> " (" + text + ")");
        return (value.isEmpty() ? "''" : ConfigValues.readable(key, value)) + note.orElse("");
    }

    /// Returns the kind and the name, such as `topic orders`.
    String target() {
        return name.isEmpty() ? kind : kind + " " + name;
    }

    /// Returns one line, such as `~ topic orders: retention.ms 7d -> 30d`.
    String toLine() {
        var sign =
                switch (action) {
                    case CREATE -> "+ ";
                    case DELETE -> "- ";
                    default -> "~ ";
                };
        return TextEscaper.controls(
                sign + target() + (details.isEmpty() ? "" : ": " + String.join(", ", details)));
    }

    JsonBuilder toJson() {
        return JsonBuilder.object()
                .put("action", action)
                .put("kind", kind)
                .put("name", name)
                .put("details", details);
    }
}
