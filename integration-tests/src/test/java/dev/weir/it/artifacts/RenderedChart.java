// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;

import dev.weir.it.ShellCommand;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// The Kubernetes objects that `helm template` renders from Weir's chart.
///
/// @param text the objects as YAML documents
record RenderedChart(String text) {

    static final String DIRECTORY = "../packaging/helm/weir";

    private static final YAMLMapper YAML = new YAMLMapper();

    /// Renders the release `weir` in the namespace `default`, with values in YAML.
    static RenderedChart of(String values) {
        return of("weir", DIRECTORY, values);
    }

    static RenderedChart of(String release, String chart, String values) {
        return new RenderedChart(ShellCommand.run(command(release, chart, values)));
    }

    /// Asserts that the chart refuses the values, and returns Helm's message.
    static String errorOf(String values) {
        var output = ShellCommand.output(command("weir", DIRECTORY, values));
        assertThat(output).startsWith("Error:");
        return output;
    }

    static JsonNode yaml(String text) {
        return documents(text).getFirst();
    }

    List<JsonNode> objects() {
        return documents(text).stream().filter(JsonNode::isObject).toList();
    }

    List<JsonNode> objects(String kind) {
        return objects().stream().filter(each -> each.path("kind").asText().equals(kind)).toList();
    }

    /// Returns the `spec` of the only object of a kind.
    JsonNode spec(String kind) {
        var objects = objects(kind);
        assertThat(objects).as(kind).hasSize(1);
        return objects.getFirst().path("spec");
    }

    JsonNode pod() {
        return spec("StatefulSet").at("/template/spec");
    }

    JsonNode container() {
        return pod().at("/containers/0");
    }

    /// Resolves the variables of a node as the kubelet does, for a pod without a zone. Values from
    /// secrets are empty.
    Map<String, String> environment(int nodeId) {
        var environment = new LinkedHashMap<String, String>();
        for (var variable : container().path("env")) {
            var field = variable.at("/valueFrom/fieldRef/fieldPath").asText();
            var value =
                    field.equals("metadata.labels['apps.kubernetes.io/pod-index']")
                            ? String.valueOf(nodeId)
                            : variable.path("value").asText();
            for (var earlier : environment.entrySet()) {
                value = value.replace("$(" + earlier.getKey() + ")", earlier.getValue());
            }
            var name = variable.path("name").asText();
            // Server-side apply rejects duplicates.
            assertThat(environment).doesNotContainKey(name);
            environment.put(name, value);
        }
        return environment;
    }

    private static String[] command(String release, String chart, String values) {
        return new String[] {
            "helm",
            "template",
            release,
            chart,
            "--namespace=default",
            "--set-json",
            yaml(values).toString()
        };
    }

    private static List<JsonNode> documents(String text) {
        try (var documents = YAML.readerFor(JsonNode.class).<JsonNode>readValues(text)) {
            return documents.readAll();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
