// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;

import dev.weir.broker.api.FilterGenerator;
import dev.weir.broker.service.fetch.filter.RecordMatcher.Result;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.net.URLEncoder;
import java.nio.file.Path;

/// Checks the console's export in a real browser, for 10,000 combinations of a generated filter and
/// a generated record. There are more records than one request of the export returns.
@Tag("console")
@ResourceLock("browser")
class ConsoleGeneratedFiltersIT {

    @Test
    void exportContainsExpectedRecords(@TempDir Path directory) {
        var samples = new FilterGenerator(1).samples(500);
        try (var console = ConsoleFixture.start(directory, 1)) {
            var page = console.page();
            console.createTopic("generated", 1);
            console.produce(
                    samples.stream().map(each -> each.toProducerRecord("generated")).toList());
            for (var filter : new FilterGenerator(2).filters(20)) {
                console.load(
                        "topic?name=generated&tab=records&mode=expression&q="
                                + URLEncoder.encode(filter.text(), UTF_8));
                page.captureDownloads();

                page.click("Export");
                page.click("Download");

                assertThat(JsonParser.parseString(page.download()).getAsJsonArray().asList())
                        .as(filter.text())
                        .map(each -> each.getAsJsonObject().get("offset").getAsLong())
                        .isEqualTo(filter.offsets(samples, Result.MATCH).reversed());
            }
        }
    }
}
