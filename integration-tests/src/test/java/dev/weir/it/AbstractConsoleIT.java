// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.Admin;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;

/// Gives the tests of a class one node and one browser. A script error fails the test.
@ResourceLock("browser")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class AbstractConsoleIT {

    ConsoleFixture console;
    ConsolePage page;
    Admin admin;

    HeadlessBrowser startBrowser() {
        return HeadlessBrowser.start();
    }

    @BeforeAll
    void start(@TempDir Path directory) {
        console = ConsoleFixture.start(directory, 1, this::startBrowser);
        page = console.page();
        admin = console.client().admin();
    }

    @AfterAll
    void stop() {
        console.close();
    }

    @AfterEach
    void assertNoScriptErrors() {
        assertThat(page.browser().log()).noneMatch(line -> line.contains("Uncaught"));
    }

    /// Loads a page, and presses the button that opens a dialog.
    void open(String address, String button) {
        console.load(address);
        page.click(button);
        page.awaitText("dialog[open]", " ");
    }

    /// Creates a topic with one partition and `count` records, and returns its Records tab.
    String topicWithRecords(String topic, int count) {
        console.createTopic(topic, 1);
        console.fill(topic, 0, count);
        return "topic?tab=records&name=" + topic;
    }

    void createUser(String name) {
        page.call(
                "SecurityService/CreateUser",
                "{name: '%s', password: 'a long password'}".formatted(name));
    }
}
