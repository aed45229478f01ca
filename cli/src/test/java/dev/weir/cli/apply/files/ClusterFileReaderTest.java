// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.GsonBuilder;

import dev.weir.cli.apply.core.DesiredState;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.schema.CoreSchema;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests the parsing of cluster files, and that the JSON Schema for editors agrees with it.
class ClusterFileReaderTest {
    private static final String SAMPLE =
            """
            scope:
              topics: [orders*, "*"]
              except: orders-app-*
              cluster: true
            cluster:
              replica.catchup.bytes.per.second: 10MB
            topics:
              orders:
                partitions: 6
                replication-factor: 3
                config:
                  retention.ms: 7d
                  retention.bytes: -1
                  cleanup.policy: delete,compact
                  remote.storage.enable: false
              no:
              010:
                partitions: 010
              1e3: {}
            groups:
              billing:
                filter: |-
                  offset > 1
                  && offset < 9
            acls:
              - user: 007
                allow: [read, describe-configs]
                topics: orders*
                hosts: ["::1"]
            quotas:
              - default-user: true
                producer_byte_rate: 10MB
                request_percentage: 12.50
            registry:
              compatibility: FULL
            subjects:
              orders-value:
                versions:
                  - order.avsc
                  - file: order.avsc
                    id: 7
                    references: {shop.Money: "money:2"}
            """;

    @TempDir private Path directory;

    @BeforeEach
    void writeSchema() throws IOException {
        Files.writeString(directory.resolve("order.avsc"), "\uFEFF\"string\"");
    }

    @Test
    void keepsNamesAsWrittenAndMakesValuesCanonical() throws IOException {
        var files = read(SAMPLE.getBytes(UTF_8));

        assertThat(files.topics()).containsOnlyKeys("orders", "no", "010", "1e3");
        assertThat(files.topics().get("010").partitions()).isEqualTo(10);
        assertThat(files.topics().get("orders").configs())
                .containsEntry("retention.ms", "604800000")
                .containsEntry("cleanup.policy", "compact,delete");
        assertThat(files.cluster().orElseThrow().values()).containsValue("10000000");
        assertThat(files.quotas().firstEntry().getValue().values())
                .isEqualTo(Map.of("producer_byte_rate", "10000000", "request_percentage", "12.5"));
        assertThat(files.acls().keySet())
                .hasSize(2)
                .allMatch(acl -> acl.principal().equals("User:007"))
                .allMatch(acl -> acl.host().equals("0:0:0:0:0:0:0:1"));
        assertThat(files.subjects().get("orders-value").versions())
                .extracting(version -> version.schema().getDefinition().getText())
                .containsExactly("\"string\"", "\"string\"");
    }

    static Stream<byte[]> equivalentFiles() {
        return Stream.of(
                SAMPLE.replace("\n", "\r\n").getBytes(UTF_8),
                ("\uFEFF" + SAMPLE).getBytes(UTF_8),
                ("\uFEFF# comment\r\n" + SAMPLE.replace("\n", "\r\n")).getBytes(UTF_8),
                SAMPLE.getBytes(Charset.forName("UTF-16")),
                SAMPLE.replace("7d\n", "7d  # a week\n\n    # more\n").getBytes(UTF_8),
                ("---\n---\n# nothing\n---\n" + SAMPLE + "---\n...\n").getBytes(UTF_8),
                SAMPLE.replace("\ngroups:", "\n---\ngroups:").getBytes(UTF_8),
                SAMPLE.stripTrailing().getBytes(UTF_8));
    }

    @ParameterizedTest
    @MethodSource("equivalentFiles")
    void encodingCommentsAndEmptyDocumentsMakeNoDifference(byte[] variant) throws IOException {
        assertThat(withoutLines(read(variant)))
                .isEqualTo(withoutLines(read(SAMPLE.getBytes(UTF_8))));
    }

    @Test
    void anchorsShareSettings() throws IOException {
        var files =
                read(
                        """
                        topics:
                          a: {config: &base {retention.ms: 1d, segment.ms: 1h}}
                          b: {config: *base}
                          c: {config: {<<: *base, retention.ms: 2d}}
                        """
                                .getBytes(UTF_8));

        assertThat(files.topics().get("b").configs()).isEqualTo(files.topics().get("a").configs());
        assertThat(files.topics().get("c").configs())
                .isEqualTo(Map.of("retention.ms", "172800000", "segment.ms", "3600000"));
    }

    /// In the files, `|` separates lines. An empty prefix once made another tool delete all topics:
    /// https://github.com/kafka-ops/julie/issues/514
    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            quoteCharacter = '`',
            textBlock =
                    """
                    topics:|  a:|  a: => a.yaml:3: topics.a: duplicate key, also in line 2
                    topics: {a: }|---|topics: {a: } => a.yaml:3: topics.a: topic a is also declared at
                    topics:|  a:|    partition: 3 => a.yaml:3: topics.a.partition: unknown key: did you mean partitions?
                    topics:|  a:|    config:|      retention.ms: 7 days => a.yaml:4: topics.a.config.retention.ms: invalid value '7 days'
                    topics:|  a:|    config:|      retention.ms: => a.yaml:4: topics.a.config.retention.ms: the value is missing
                    topics: {a: {partitions: 1e3}} => topics.a.partitions: '1e3' is not a whole number
                    topics: {a: {config: {preallocate: no}}} => preallocate cannot be 'no'
                    topics: {__consumer_offsets: } => cannot declare an internal topic
                    topics: [a] => a.yaml:1: topics: expected lines of the form
                    topics:|  a: b: c => a.yaml:2: invalid YAML
                    groups:|  g:|    filter: ! has(x) => a.yaml:3: groups.g.filter: '!' begins a YAML tag
                    acls:|- user: *|  allow: read => write '*' in quotes
                    acls:|- {user: a, allow: read} => a.yaml:2: acls[0]: the entry names no ACL
                    acls:|- {user: a, allow: read, topics: a, hosts: []} => the entry names no ACL
                    acls:|- {user: a, allow: read, topics: a, hosts: example} => acls[0].hosts: 'example' is not one IP address
                    acls:|- {allow: read, topics: a} => acls[0]: the key 'user' is missing
                    scope: {topics: [""]} => scope.topics[0]: '' is not a name
                    quotas:|- {ip: 10.0.0.1, producer_byte_rate: 1} => applies only to users and client ids
                    subjects: {s: {versions: [missing.avsc]}} => missing.avsc: there is no such file
                    subjects: {s: {versions: [a.yaml]}} => 'a.yaml' does not end in .avsc
                    """)
    void errorsNameFileLineAndKey(String file, String error) {
        assertThatThrownBy(() -> read(file.replace('|', '\n').getBytes(UTF_8)))
                .isInstanceOf(InvalidFilesException.class)
                .hasMessageContaining(error);
    }

    @Test
    void reportsAllErrorsWithoutTheValuesOfUnknownKeys() {
        var file = "password: hunter2\ntopics: {a: {partitions: 0}}".getBytes(UTF_8);

        var problems =
                catchThrowableOfType(InvalidFilesException.class, () -> read(file)).problems();

        assertThat(problems).hasSize(2).asString().doesNotContain("hunter2");
    }

    @Test
    void refusesFilesThatAreNotYaml() {
        assertThatThrownBy(() -> read(new byte[] {'#', ' ', (byte) 0xE9, '\n'}))
                .hasMessageContaining("a.yaml: it is not text in UTF-8");
        assertThatThrownBy(() -> read("[".repeat(100_000).getBytes(UTF_8)))
                .hasMessageContaining("more than 20 levels");
    }

    @Test
    void readsSubdirectoriesButNotHiddenOnes() throws IOException {
        Files.writeString(
                Files.createDirectory(directory.resolve(".github")).resolve("ci.yml"), "on: push");
        var team = Files.createDirectory(directory.resolve("team"));
        assertThatThrownBy(() -> ClusterFileReader.read(List.of(directory)))
                .hasMessageContaining("the directory has no .yaml or .yml file");

        Files.writeString(team.resolve("b.YML"), "topics: {b: }");

        assertThat(ClusterFileReader.read(List.of(directory, team)).topics()).containsOnlyKeys("b");
    }

    @Test
    void jsonSchemaAcceptsWhatTheParserAccepts() throws Exception {
        assertThat(violation(SAMPLE)).isEmpty();
        assertThat(violation("topics:\nacls:")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "topic: {}",
                "topics: {a: {partitions: 0}}",
                "topics: {a: {config: {retention: 1}}}",
                "topics: {a: {config: {filter: x}}}",
                "topics: {a: {config: {durability: always}}}",
                "topics: {a: {config: {segment.bytes: 1}}}",
                "cluster: {retention.ms: forever}",
                "acls: [{allow: read, topics: a}]",
                "acls: [{user: a, allow: [reading], topics: a}]",
                "acls: {user: a}",
                "quotas: [{user: a, producer_byte_rate: 0}]",
                "subjects: {s: {versions: [{id: 1}]}}",
                "registry: {alias: a}"
            })
    void jsonSchemaAndParserRefuseTheSameMistakes(String file) throws Exception {
        assertThat(violation(file)).isPresent();
        assertThatThrownBy(() -> read(file.getBytes(UTF_8)))
                .isInstanceOf(InvalidFilesException.class);
    }

    /// Validates a file as an editor does, with the types that YAML 1.2 gives its values.
    private static Optional<String> violation(String yaml) throws InvalidSchemaException {
        var document =
                new Load(LoadSettings.builder().setSchema(new CoreSchema()).build())
                        .loadFromString(yaml);
        var json = new GsonBuilder().serializeNulls().create().toJson(document);
        var source = new SchemaSource(dev.weir.schema.SchemaType.JSON, FileFormat.jsonSchema());
        try {
            SchemaParser.parseNew(source, new WorkBudget(WorkBudget.SCHEMA_STEPS))
                    .validate(
                            ByteBuffer.wrap(json.getBytes(UTF_8)),
                            new WorkBudget(WorkBudget.SCHEMA_STEPS));
            return Optional.empty();
        } catch (InvalidDataException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private DesiredState read(byte[] content) throws IOException {
        return ClusterFileReader.read(List.of(Files.write(directory.resolve("a.yaml"), content)));
    }

    private static String withoutLines(DesiredState files) {
        return files.toString().replaceAll("a\\.yaml:\\d+", "");
    }
}
