// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.DeleteSchemaVersionsRequest;
import dev.weir.api.v1.GetSchemaVersionRequest;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.apply.core.SubjectSettings;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.stream.IntStream;

/// Tests how `weir apply` and `weir export` treat the schema registry.
@Tag("long")
@Timeout(120)
class ApplySchemasTest {
    private static final String ID = "{'name':'id','type':'long'}";
    private static final String NOTE = "{'name':'note','type':'string'}";
    private static final String OPTIONAL_NOTE = "{'name':'note','type':'string','default':''}";

    private static TestNode node;
    private static WeirClient client;

    private FilesOperator files;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory);
        client = WeirClient.connect(node.address());
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @BeforeEach
    void createFiles(@TempDir Path directory) {
        files = new FilesOperator(directory, "--bootstrap " + node.address());
    }

    @Test
    void layoutCommentsAndInferredDraftAreNoDifference() {
        files.write(
                "a.avsc",
                "{ 'name': 'A',\r\n"
                    + "  'type': 'record', 'fields': [ {'name':'id','type':{'type':'long'}} ] }");
        files.write(
                "a.proto",
                "// A comment.\r\nsyntax = 'proto3';\r\nmessage A {\r\n int32 id=1; // More.\r\n}");
        files.write("a.schema.json", "{ 'prefixItems': [ {'type': 'string'} ] }");

        for (var normalizes : List.of(false, true)) {
            files.declare(
                    """
                    subjects:
                      avro-%1$s: {normalize: %1$s, versions: [a.avsc]}
                      proto-%1$s: {normalize: %1$s, versions: [a.proto]}
                      json-%1$s: {normalize: %1$s, versions: [a.schema.json]}
                    """
                            .formatted(normalizes));
            assertThat(files.apply()).contains("applied 6 change(s)");
        }
    }

    @Test
    void changeOfReferencedSchemaIsCheckedBeforeEitherIsRegistered() {
        files.writeRecord("money.avsc", "Money", ID);
        files.writeRecord("bill.avsc", "Bill", "{'name':'sum','type':'Money'}");
        files.declare(
                """
                subjects:
                  bill: {versions: [{file: bill.avsc, references: {Money: money}}]}
                  money: {compatibility: NONE, versions: [money.avsc]}
                """);
        files.apply();

        files.writeRecord("money.avsc", "Money", ID + "," + NOTE);
        assertThat(files.failing("apply --yes"))
                .contains(
                        "cluster.yaml:2: subjects.bill.versions[0]: it is incompatible with version"
                                + " 1 (BACKWARD)");
        assertThat(latest("money").getVersion()).isOne();

        files.writeRecord("money.avsc", "Money", ID + "," + OPTIONAL_NOTE);
        assertThat(files.apply()).contains("+ schema money:2\n+ schema bill:2");
        assertThat(latest("bill").getDefinition().getReferences(0).getVersion()).isEqualTo(2);
    }

    /// The planner compares schemas itself, and must agree with the registry.
    @Test
    void planAcceptsTheSameVersionsAsTheRegistry() {
        var schemas =
                List.of(
                        ID,
                        ID + "," + OPTIONAL_NOTE,
                        ID + "," + NOTE,
                        OPTIONAL_NOTE,
                        "{'name':'id','type':'int'}");
        var paths =
                IntStream.range(0, schemas.size())
                        .mapToObj(i -> files.writeRecord(i + ".avsc", "R", schemas.get(i)))
                        .toList();
        var outcomes = new HashSet<Boolean>();
        for (var level : SubjectSettings.LEVELS) {
            var subject = "subjects: {%s: {compatibility: %1$s, versions: [0.avsc, 1.avsc%s]}}";
            files.declare(subject.formatted(level, "")).apply();
            for (var next : paths.subList(2, paths.size())) {
                boolean isAccepted =
                        files.run("schema check " + level + " " + next).exitCode() == 0;

                var diff =
                        files.declare(subject.formatted(level, ", " + next.getFileName()))
                                .onFiles("diff");

                assertThat(diff.exitCode())
                        .as("%s %s %s", level, next, diff)
                        .isEqualTo(isAccepted ? 3 : 1);
                outcomes.add(isAccepted);
            }
        }
        assertThat(outcomes).hasSize(2);
    }

    @Test
    void takenIdsAndNumbersAreReplacedAndReferencesFollow() {
        files.weir("schema register unit " + files.writeRecord("old.avsc", "Unit", ID));
        files.writeRecord("unit.avsc", "Unit", ID + "," + OPTIONAL_NOTE);
        files.writeRecord("item.avsc", "Item", "{'name':'unit','type':'Unit'}");
        files.declare(
                """
                subjects:
                  item: {versions: [{file: item.avsc, version: 4, id: 900000, references: {Unit: 'unit:1'}}]}
                  unit: {versions: [{file: unit.avsc, version: 1, id: %d}]}
                """
                        .formatted(latest("unit").getId()));

        assertThat(files.apply())
                .contains("subject unit cannot keep its id", "another schema has it");

        var item = latest("item");
        assertThat(item.getId()).isEqualTo(900_000);
        assertThat(item.getVersion()).isEqualTo(4);
        assertThat(item.getDefinition().getReferences(0).getVersion()).isEqualTo(2);
    }

    @Test
    void idOfPermanentlyDeletedSchemaIsReplaced() {
        files.weir("schema register gone " + files.writeRecord("gone.avsc", "Gone", ID));
        int id = latest("gone").getId();
        for (var isPermanent : List.of(false, true)) {
            client.schemas()
                    .deleteSchemaVersions(
                            DeleteSchemaVersionsRequest.newBuilder()
                                    .setSubject("gone")
                                    .setAll(true)
                                    .setPermanent(isPermanent)
                                    .build());
        }
        files.writeRecord("heir.avsc", "Heir", ID);
        files.writeRecord("will.avsc", "Will", "{'name':'heir','type':'Heir'}");
        files.declare(
                """
                subjects:
                  heir: {versions: [{file: heir.avsc, version: 5, id: %d}]}
                  will: {versions: [{file: will.avsc, references: {Heir: 'heir:5'}}]}
                """
                        .formatted(id));

        assertThat(files.onFiles("apply").err())
                .contains("cannot keep its id " + id)
                .doesNotContain("error");

        assertThat(files.apply()).isEqualTo(FilesOperator.NO_DIFFERENCE + "\n");
        assertThat(latest("heir").getId()).isNotEqualTo(id);
    }

    @Test
    void idDoesNotSilentlyBypassTheCompatibilityCheck() {
        files.weir("schema register copied " + files.writeRecord("1.avsc", "C", ID));
        files.writeRecord("2.avsc", "C", ID + "," + NOTE);
        files.declare("subjects: {copied: {versions: [1.avsc, {file: 2.avsc, id: 800000}]}}");

        assertThat(files.failing("apply"))
                .contains("although it is incompatible with version 1", "add --yes");
        assertThat(latest("copied").getVersion()).isOne();
    }

    @Test
    void refusesWrongOrderCyclesAndFrozenSubjects() {
        files.weir(
                "schema register ordered "
                        + files.writeRecord("2.avsc", "O", ID + "," + OPTIONAL_NOTE),
                "schema config frozen --mode readonly");
        files.writeRecord("1.avsc", "O", ID);
        files.write("bad.avsc", "{'type':'recrod'}");
        files.declare(
                """
                subjects:
                  ordered: {versions: [1.avsc, 2.avsc]}
                  frozen: {versions: [1.avsc]}
                  hen: {versions: [{file: 1.avsc, references: {E: egg}}]}
                  egg: {versions: [{file: 1.avsc, references: {H: hen}}]}
                  lonely: {versions: [{file: 1.avsc, references: {X: 'nobody:2'}}]}
                  bad: {versions: [bad.avsc]}
                  ':.context:a': {versions: [1.avsc]}
                """);

        assertThat(files.failing("apply --yes"))
                .contains(
                        "subjects.ordered.versions[1]: this schema is version 1",
                        "subject frozen must change, but has the mode READONLY",
                        "refers back to it",
                        "version 2 of subject nobody, which is neither registered nor declared",
                        "subjects.bad.versions[0]: the schema is invalid",
                        "contexts are not supported",
                        "nothing was changed");
    }

    @Test
    void prunedSubjectsComeBackWithTheirNumbersAndIds() {
        files.writeRecord("part.avsc", "Part", ID);
        files.writeRecord("whole.avsc", "Whole", "{'name':'part','type':'Part'}");
        var scope = "scope: {subjects: p-*}\n";
        var whole =
                "subjects:\n"
                        + "  p-whole: {versions: [{file: whole.avsc, references: {Part:"
                        + " 'p-part:1'}}]}\n";
        var part = "  p-part: {compatibility: FULL, versions: [part.avsc]}\n";
        files.declare(scope + whole + part).apply();
        var before = latest("p-whole");

        assertThat(files.declare(scope + whole).failing("apply --prune"))
                .contains("subject p-part cannot be deleted");
        assertThat(files.declare(scope).apply("--prune"))
                .contains("- schema p-whole:1\n- schema p-part:1");
        files.declare(scope + whole + part).apply();

        assertThat(latest("p-whole")).isEqualTo(before);
    }

    @Test
    void exportLeavesOutSubjectsWhoseMetadataMayContainSecrets() throws IOException {
        var request = RegisterSchemaRequest.newBuilder().setSubject("vault-value");
        request.getDefinitionBuilder()
                .setText("\"bytes\"")
                .setMetadataJson("{\"properties\":{\"token\":\"hunter2\"}}");
        client.schemas().registerSchema(request.build());

        assertThat(files.onFiles("export --scope vault*").err())
                .contains("leave out subject vault-value");

        assertThat(files.contents().toString()).doesNotContain("hunter2");
        assertThat(files.onFiles("diff --prune").succeeded()).contains(FilesOperator.NO_DIFFERENCE);
    }

    private static SchemaVersion latest(String subject) {
        return client.schemas()
                .getSchemaVersion(GetSchemaVersionRequest.newBuilder().setSubject(subject).build())
                .getVersion();
    }
}
