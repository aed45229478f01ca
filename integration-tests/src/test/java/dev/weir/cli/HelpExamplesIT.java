// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Runs every example of every `--help` text against a cluster. If a new example presumes more than
/// a cluster with some topics, add the necessary setup to [HelpExampleScenario].
///
/// `-Dhelp.commands=REGEX` selects commands, such as `topic.*`. The test needs `jq`, `protoc` and
/// the default ports of `weir dev`.
@Tag("help-examples")
class HelpExamplesIT {

    @TempDir private static Path directory;

    /// The clusters that have been needed so far, by whether they are secure.
    private static final Map<Boolean, ClusterOperator> SHARED = new LinkedHashMap<>();

    @AfterAll
    static void stopClusters() {
        SHARED.values().forEach(operator -> operator.cluster().close());
    }

    static Stream<HelpPage> pages() {
        var selected = System.getProperty("help.commands", ".*");
        return HelpPage.all().stream().filter(page -> page.name().matches(selected));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("pages")
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void everyExampleSucceeds(HelpPage page) throws Exception {
        var home = Files.createDirectory(directory.resolve(page.name().replace(' ', '-')));
        var shell = new HelpExampleShell(home);
        var shared =
                SHARED.computeIfAbsent(
                        HelpExampleScenario.isAboutSecurity(page), HelpExamplesIT::start);
        var failures = new ArrayList<String>();
        try (var scenario = new HelpExampleScenario(page, home, shared)) {
            scenario.preparePage();
            for (var example : page.examples()) {
                var line = scenario.prepare(example);
                try {
                    shell.run(line, scenario.cluster());
                } catch (AssertionError | RuntimeException e) {
                    failures.add(example + ": " + e);
                }
            }
        }
        assertThat(failures).isEmpty();
    }

    private static ClusterOperator start(boolean isSecure) {
        if (isSecure) {
            var operator = ClusterOperator.initSecureCluster(directory.resolve("secure"), 2);
            operator.cluster().start(1, 2);
            return operator;
        }
        var operator = ClusterOperator.ofEmptyCluster(directory.resolve("plain"));
        operator.startVoters(3);
        return operator;
    }
}
