// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaType;
import dev.weir.client.ProducerRecord;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests the console's views of the built-in schema registry in a real browser. [ConsoleIT] covers
/// an external registry, and [ConsoleSecurityIT] covers permissions.
@Tag("console")
@ResourceLock("browser")
class ConsoleSchemasIT {

    /// The smallest positive integer that a JavaScript number cannot hold.
    private static final String LARGE = "9007199254740993";

    private static final String CUSTOMER = "{'name':'customer','type':'string'}";
    private static final String TOTAL = "{'name':'total','type':'long','default':" + LARGE + "}";

    private static ConsoleFixture console;
    private static ConsolePage page;

    @BeforeAll
    static void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 1);
        page = console.page();
        console.load("schemas");
        page.awaitText("There are no subjects.");
    }

    @AfterAll
    static void stop() {
        console.close();
    }

    @AfterEach
    void assertNoScriptErrors() {
        assertThat(page.browser().log()).noneMatch(line -> line.contains("Uncaught"));
    }

    private static String avro(String name, String... fields) {
        return "{'type':'record','name':'%s','fields':[%s]}"
                .formatted(name, String.join(",", fields))
                .replace('\'', '"');
    }

    private static int register(String subject, String text) {
        return register(subject, SchemaType.SCHEMA_TYPE_AVRO, text);
    }

    private static int register(String subject, SchemaType type, String text) {
        var definition = SchemaDefinition.newBuilder().setType(type).setText(text);
        var request =
                RegisterSchemaRequest.newBuilder().setSubject(subject).setDefinition(definition);
        return console.client().schemas().registerSchema(request.build()).getVersion().getId();
    }

    private static void checkLayouts(String name) {
        page.browser().resize(390, 800);
        page.browser().run("document.documentElement.dataset.theme = 'dark'");
        page.assertAccessible(name + "-phone");
        page.browser().resize(1280, 800);
        page.browser().run("document.documentElement.dataset.theme = 'light'");
        page.assertAccessible(name);
    }

    /// Confirms the open dialog with its button, or runs its command and cancels it.
    private static void confirm(String button, boolean usesCommand) {
        if (usesCommand) {
            console.runInShell(page.text("dialog .cmd"));
        }
        page.click(usesCommand ? "Cancel" : button);
        awaitCluster("the dialog is closed")
                .untilAsserted(() -> assertThat(page.text("dialog")).isEmpty());
    }

    @Test
    void explainsRefusedSchemaAndShowsChangesOfAcceptedOne() {
        console.load("schemas");
        page.click("New schema");
        page.enter("[name=subject]", "orders-value");
        page.enter("[name=text]", "{");
        page.click("Register");
        awaitCluster("the syntax error is shown")
                .until(() -> !page.text("dialog [role=alert]").isEmpty());
        page.enter("[name=text]", avro("Order", CUSTOMER));
        page.click("Register");
        page.awaitText("1 version. Compatibility BACKWARD, mode READWRITE.");

        page.click("New version");
        page.enter("[name=text]", avro("Order", CUSTOMER, "{'name':'total','type':'long'}"));
        page.click("Register");
        page.awaitText("The schema is incompatible");
        assertThat(page.text("dialog .findings"))
                .containsPattern("Field\\s+\\S*total")
                .contains("MISSING_DEFAULT_VALUE, against version 1", "Give the field a default");
        checkLayouts("schema-refused");
        page.enter("[name=text]", avro("Order", CUSTOMER, TOTAL));
        assertThat(page.text("dialog")).doesNotContain("is incompatible");
        page.click("Register");
        page.awaitText("2 versions.");

        page.enter("[name=from]", "1");
        page.awaitText("5 lines added, 0 lines removed.");
        assertThat(page.text(".diff")).containsPattern("\\+ +\"default\": " + LARGE);
        checkLayouts("schema-changes");

        page.click("Check…");
        page.enter("[name=text]", avro("Order", TOTAL));
        page.click("Check compatibility");
        page.awaitText("allows this schema");
        console.load("schemas?q=orders");
        page.awaitText("orders-value\tAvro\t2\t");
        page.show("access?tab=audit&q=orders-value");
        page.awaitText("schema changed");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void dialogsAndTheirCommandsHaveTheSameEffect(boolean usesCommand) {
        var subject = "-o'neil/$HOME&" + usesCommand;
        var money = "money-" + usesCommand;
        register(money, avro("Money", TOTAL));
        console.load("subject?name=" + URLEncoder.encode(subject, StandardCharsets.UTF_8));

        page.click("New version");
        page.enter("[name=text]", avro("Price", "{'name':'net','type':'Money'}"));
        page.enter("[name=references]", "Money=" + money + ":1");
        confirm("Register", usesCommand);
        page.click(money + ", version 1");
        awaitCluster("the referrer is listed")
                .until(() -> page.text("main").matches("(?s).*Referenced by\\s+schema \\d+.*"));
        page.browser().run("document.querySelector('.names a').click()");
        page.click(subject + ", version 1");

        page.click("Settings…");
        page.enter("[name=compatibility]", "FULL_TRANSITIVE");
        page.enter("[name=mode]", "READONLY");
        page.assertAccessible("schema-settings");
        confirm("Apply", usesCommand);
        page.awaitText("Compatibility FULL_TRANSITIVE, mode READONLY.");
        page.click("Settings…");
        page.enter("[name=mode]", "");
        confirm("Apply", usesCommand);
        page.awaitText("Compatibility FULL_TRANSITIVE, mode READWRITE.");

        page.click("Delete…");
        page.awaitText("weir schema delete");
        confirm("Delete version 1", usesCommand);
        page.awaitText("This version is deleted.");
        page.click("Delete…");
        page.enter("dialog select", "all");
        assertThat(page.isTrue("document.querySelector('dialog .danger').disabled")).isTrue();
        page.enter("dialog input", subject);
        page.assertAccessible("schema-delete");
        confirm("Delete all versions permanently", usesCommand);
        page.awaitText("This subject has no versions.");
    }

    @Test
    void producesJsonToValidatedTopicAndDecodesIt() {
        console.createTopic("sales", 1);
        int id = register("sales-value", avro("Sale", CUSTOMER, TOTAL));
        register(
                "sales-key",
                SchemaType.SCHEMA_TYPE_PROTOBUF,
                "syntax = \"proto3\"; message Other {} message Key { string shop = 1; }");
        console.load("topic?name=sales&tab=schemas");
        page.click("Validate values");
        page.enter("[name='value.schema.validation']", "payload");
        assertThat(page.text("dialog .cmd"))
                .isEqualTo("weir topic alter sales --config value.schema.validation=payload");
        confirm("Apply", false);
        page.call(
                "AdminService/AlterTopic",
                "{topic: {name: 'sales'}, setConfigs: {'confluent.key.schema.validation':"
                        + " 'true'}}");
        page.awaitText("payload: a record must");
        page.awaitText("id: a record must");
        page.awaitText("sales-value, version 1: Avro, schema " + id);
        checkLayouts("topic-schemas");

        page.show("topic?name=sales&tab=records&mode=expression&q=value.total>100");
        page.awaitText("No records match");
        page.click("Produce…");
        page.enter("[aria-label='Key format']", "schema");
        page.enter("[aria-label='Key Protobuf message']", "Key");
        page.enter("textarea[aria-label=Key]", "{\"shop\":\"north\"}");
        page.enter("[aria-label='Value format']", "schema");
        page.enter("textarea[aria-label=Value]", "{\"customer\":\"ann\",\"total\":" + LARGE + "}");
        page.click("Produce");
        page.awaitText("at offset 0");
        checkLayouts("produce-with-schema");
        console.runInShell(page.text("dialog .cmd"));
        page.click("Close");
        var stored = console.read("sales", 0);
        assertThat(stored.get(1).key()).isEqualTo(stored.get(0).key());
        assertThat(stored.get(1).value()).isEqualTo(stored.get(0).value());
        page.awaitText("2 total");
        assertThat(page.text(".records tbody tr")).contains("shop north", "customer ann", LARGE);

        console.load("topic?name=sales&tab=records&open=0:0");
        page.awaitText("Avro, schema " + id);
        checkLayouts("record-with-schema");
        page.click("Send again");
        page.enter("[aria-label='Value format']", "schema");
        assertThat(page.text("dialog .cmd")).contains("--schema sales-value");
        page.click("Produce");
        page.awaitText("at offset 2");
        assertThat(console.read("sales", 0).get(2).value()).isEqualTo(stored.get(0).value());
        page.click("Close");
        page.click("schema " + id);
        page.awaitText("sales-value, version 1");
        checkLayouts("schema-by-id");
    }

    @Test
    void loadsTruncatedJsonAndExplainsUndecodableValues() {
        console.createTopic("counts", 1);
        int id =
                register(
                        "counts-value",
                        avro(
                                "Counts",
                                "{'name':'items','type':{'type':'array','items':'boolean'}}",
                                TOTAL));
        // The first value has 1,000 items and the total 21. Only its JSON is too long for a list.
        for (var value :
                List.of(
                        "00%08xd00f%s002a".formatted(id, "00".repeat(1_000)),
                        "00%08x02".formatted(id),
                        "007fffffff00")) {
            console.produce(
                    List.of(ProducerRecord.of("counts", null, HexFormat.of().parseHex(value))));
        }

        console.load("topic?name=counts&tab=records&open=0:0");
        awaitCluster("the whole value is shown")
                .until(
                        () ->
                                page.isTrue(
                                        "document.querySelector('.details"
                                                + " pre')?.textContent.includes(arguments[0])",
                                        "\"total\": 21"));
        page.show("topic?name=counts&tab=records&open=0:1");
        page.awaitText("Not decoded");
        assertThat(page.text(".details a")).isEqualTo("schema " + id);
        page.show("topic?name=counts&tab=records&open=0:2");
        page.awaitText("2147483647");
        assertThat(page.text(".details a")).isEmpty();

        page.captureDownloads();
        page.click("Export");
        page.click("Download");
        assertThat(page.download()).contains("\\\"total\\\":21", "{\"base64\":\"AH////8A\"}");
    }

    @Test
    void pagesThroughMoreSubjectsThanOneResponseHolds() {
        IntStream.range(1_000, 2_050).parallel().forEach(i -> register("many-" + i, "\"string\""));

        console.load("schemas?q=many-");
        for (int last = 1_099; last < 2_050; last += 100) {
            page.awaitText("many-" + last);
            page.click("Next");
        }
        page.awaitText("many-2049");

        assertThat(page.text("#subjects tbody").lines()).hasSize(50);
        assertThat(page.text("footer button:disabled")).isEqualTo("Next");
        checkLayouts("subjects");
    }

    @Test
    void comparesSchemasNearTheSizeLimit() {
        var field = "{'name':'f%d','type':'int','doc':'" + "x".repeat(140) + "'}";
        var text =
                avro(
                        "Large",
                        IntStream.range(0, 5_000)
                                .mapToObj(field::formatted)
                                .collect(Collectors.joining(",")));
        assertThat(text.length()).isBetween(850 * 1024, 900 * 1024);
        register("large", text);
        register("large", text.replace("000\",\"type\":\"int", "000\",\"type\":\"long"));
        register("large", text.replace("\"int\"", "\"long\""));

        console.load("subject?name=large&version=2");
        page.awaitText("\"name\": \"f0\"");
        page.enter("[name=from]", "1");
        page.awaitText("4 lines added, 4 lines removed.");
        assertThat(page.text(".diff")).contains("f4000", "unchanged lines").doesNotContain("f4500");
        page.enter("[aria-label=Version]", "3");
        page.awaitText("too many differences");
        page.awaitText("more lines");
    }
}
