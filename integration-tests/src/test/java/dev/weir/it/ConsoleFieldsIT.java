// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Tests in a real browser that the console's fields accept what the `weir` command accepts, and
/// give a reason for what they refuse.
@Tag("console-dialogs")
class ConsoleFieldsIT extends AbstractConsoleIT {

    @BeforeAll
    void load() {
        console.load("topics");
    }

    @ParameterizedTest
    @CsvFileSource(resources = InputCasesTest.CASES, delimiter = '|', quoteCharacter = '\'')
    void consoleParsesInputAsTheTableSays(String kind, String text, @Nullable String expected) {
        var script =
                """
                const [kind, text, nowMs, done] = arguments;
                import("./parse.js").then(parse => {
                  const parsers = { count: parse.parseCount, decimal: parse.parseDecimal,
                    rate: parse.parseRate, offset: parse.parseOffset };
                  const { value, problem } = parsers[kind]?.(text) ?? parse.parseTime(text, Number(nowMs));
                  return problem ? "refused" : String(value);
                }).catch(String).then(done);
                """;
        assertThat(page.browser().runAsync(script, kind, text, "" + InputCasesTest.NOW_MS))
                .isEqualTo(expected == null ? "refused" : expected);
    }

    @Test
    void countsMayHaveSeparatorsAndAnInvalidOneIsExplained() {
        open("topics", "New topic");
        page.awaitText("#problem", "Enter a name.");
        page.enter("dialog input", "wide");
        page.enter("dialog label:nth-of-type(2) input", "99999999999");
        page.awaitText("#problem", "Partitions: “99999999999” is not a whole number from 1 to");
        page.assertAccessible("field-problem");
        page.enter("dialog label:nth-of-type(2) input", "1,000");
        page.awaitAction("Create wide");
        assertThat(page.text("dialog .cmd")).isEqualTo("weir topic create wide --partitions 1000");

        open(topicWithRecords("exported", 1_001), "Export…");
        page.captureDownloads();
        page.enter("dialog input", "50,000");
        page.click("Download");
        page.awaitText("#notice", "Saved 1,001 records.");
    }

    @Test
    void throttleAcceptsUnitsAndFractions() {
        for (var input : List.of("10MB=10 MB/s", ".5=500 kB/s", "unlimited=unlimited")) {
            open("reassignments", "Change throttle…");
            page.enter("dialog input", input.split("=", 2)[0]);
            page.click("Apply");
            page.awaitText("main", "Throttle " + input.split("=", 2)[1]);
        }
    }

    @Test
    void historyShowsNoRawLimit() {
        console.createTopic("forever", 1);
        open("topic?name=forever", "Change");
        page.enter("dialog input", Long.toString(Long.MAX_VALUE));
        page.click("Apply");
        page.awaitText("#notice", "to no limit.");
        page.show("history?q=forever");
        page.awaitText(".timeline", "no limit");
        assertThat(page.text(".timeline")).doesNotContain(Long.toString(Long.MAX_VALUE));
    }

    @Test
    void quotaAcceptsTheUnitThatItsTableShows() {
        open("access?tab=quotas", "New quota");
        page.enter("[name=userName]", "alice");
        page.enter("[name=producer_byte_rate]", "10MB");
        page.click("Save quota");
        page.awaitText("tbody", "alice – 10 MB/s");
        page.click("Edit…");
        page.awaitText("#problem", "Change a limit.");
        assertThat(page.value("[name=producer_byte_rate]")).isEqualTo("10MB");

        console.runInShell("weir quota set --user alice --consumer-byte-rate '2.5 MB/s'");
        console.load("access?tab=quotas");
        page.awaitText("tbody", "alice – 10 MB/s 2.5 MB/s");
    }

    @Test
    void relativeTimeSelectsRecordsAndDoesNotDrift() {
        console.createTopic("timed", 1);
        long oldMs = System.currentTimeMillis() - Duration.ofMinutes(30).toMillis();
        console.produce(
                List.of(new ProducerRecord("timed", 0, null, new byte[1], List.of(), oldMs)));
        console.fill("timed", 0, 2);
        admin.alterGroupOffsets("timers", Map.of(new TopicPartition("timed", 0), 3L));

        console.load("topic?name=timed&tab=records&order=oldest&from=time&at=-10m");
        page.awaitText("2 total");
        open("group?name=timers", "Reset offsets…");
        page.enter("dialog input", "-10m");
        page.awaitAction("Replay 2 records");
        page.enter("dialog input", "0:00");
        page.awaitText("dialog .cmd", "T00:00Z");
        page.enter("dialog input", "yesterday");
        page.awaitText("#problem", "9:30, -10m");

        console.load("history?until=2025-02-30");
        page.awaitText("This date or time does not exist");
    }
}
