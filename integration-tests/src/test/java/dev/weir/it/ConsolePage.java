// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.awaitility.core.ConditionTimeoutException;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/// Operates the console in a [HeadlessBrowser]. Not thread-safe.
record ConsolePage(HeadlessBrowser browser) {

    /// Returns an environment that runs nodes on the loopback interface, with `extraConfig` for
    /// node 1 and the console disabled on the others.
    static ProcessCluster.NodeEnvironment firstNodeWith(String extraConfig) {
        return new ProcessCluster.NodeEnvironment() {
            @Override
            public String host(int node) {
                return "127.0.0.1";
            }

            @Override
            public List<String> commandPrefix(int node) {
                return List.of();
            }

            @Override
            public String extraConfig(int node) {
                return node == 1 ? extraConfig : "console.enable=false";
            }
        };
    }

    /// Reloads the console at `page`, the part of the URL after `#`.
    void load(int port, String page) {
        browser.open("about:blank");
        browser.open("http://127.0.0.1:" + port + "/#" + page);
    }

    void show(String page) {
        browser.run("location.hash = arguments[0]", "#" + page);
    }

    /// Returns the rendered text of the first element that matches, or an empty string if there is
    /// none.
    String text(String selector) {
        return browser.run(
                "return document.querySelector(arguments[0])?.innerText ?? ''", selector);
    }

    boolean isTrue(String expression, String... arguments) {
        return Boolean.parseBoolean(
                browser.run("return String(!!(" + expression + "))", arguments));
    }

    void awaitText(String text) {
        try {
            awaitCluster("the page shows: " + text)
                    .until(() -> isTrue("document.body.innerText.includes(arguments[0])", text));
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("missing: " + text + "\n" + text("body") + browser.log(), e);
        }
    }

    /// Clicks the first enabled button or link whose text begins with `text`, as soon as there is
    /// one. If a dialog is open, only its buttons count.
    void click(String text) {
        var script =
                """
                const scope = document.querySelector("dialog[open]") ?? document.querySelector("main");
                const found = [...scope?.querySelectorAll("button:enabled, a") ?? []]
                  .find(each => each.textContent.trim().startsWith(arguments[0]));
                found?.click();
                return String(!!found);
                """;
        awaitCluster("a button or link starts with " + text)
                .until(() -> Boolean.parseBoolean(browser.run(script, text)));
    }

    /// Sets the value of an input or a select, as soon as there is one.
    void enter(String selector, String value) {
        awaitCluster("an element matches " + selector)
                .until(() -> isTrue("document.querySelector(arguments[0])", selector));
        browser.run(
                """
                const field = document.querySelector(arguments[0]);
                field.value = arguments[1];
                for (const type of ["input", "change"]) field.dispatchEvent(new Event(type));
                """,
                selector,
                value);
    }

    /// Calls the JSON API from the open page, and asserts that the call succeeds.
    void call(String method, String request) {
        var script =
                """
                import("./api.js").then(api => api.call("%s", %s)).then(() => "", String).then(arguments[0]);
                """
                        .formatted(method, request);
        assertThat(browser.runAsync(script)).isEmpty();
    }

    /// Delays the page's requests whose body matches `regex` until `releaseRequests()` is called in
    /// the page, as a slow network would.
    void holdRequests(String regex) {
        browser.run(
                """
                const original = fetch, held = new RegExp(arguments[0]);
                const released = new Promise(resolve => { window.releaseRequests = resolve; });
                window.fetch = async (path, options) => {
                  if (held.test(options?.body)) {
                    const aborted = new Promise(resolve => options.signal?.addEventListener("abort", resolve));
                    await Promise.race([released, aborted]);
                  }
                  return original(path, options);
                };
                """,
                regex);
    }

    /// Keeps downloads in the page, for [#download], instead of saving them.
    void captureDownloads() {
        browser.run(
                """
                URL.createObjectURL = blob => { window.downloaded = blob; return ""; };
                HTMLAnchorElement.prototype.click = () => {};
                """);
    }

    String download() {
        awaitCluster("a file is saved").until(() -> isTrue("window.downloaded"));
        return browser.runAsync("downloaded.text().then(arguments[0])");
    }

    /// Asserts that axe-core finds no violation and nothing scrolls sideways, and saves a
    /// screenshot as `target/console/NAME.png`.
    void assertAccessible(String name) {
        browser.screenshot(Path.of("target/console", name + ".png"));
        if (!isTrue("window.axe")) {
            browser.run(axe());
        }
        var violations =
                browser.runAsync(
                        """
                        const done = arguments[0];
                        const describe = v => `${v.id}: ${v.nodes[0].target} ${v.nodes[0].failureSummary}`;
                        axe.run(document, { resultTypes: ["violations"] }).then(
                          all => done(all.violations.map(describe).join("; ")),
                          error => done(String(error)));
                        """);
        assertThat(violations).as(name).isEmpty();
        var overflowing =
                browser.run(
                        """
                        return [...document.querySelectorAll("html, .panel, dialog[open]")]
                          .filter(each => each.scrollWidth > each.clientWidth + 1)
                          .map(each => each.innerText.slice(0, 60)).join("; ");
                        """);
        assertThat(overflowing).as("too wide in " + name).isEmpty();
    }

    private static String axe() {
        try (var in = ConsolePage.class.getResourceAsStream("/axe.min.js")) {
            assertThat(in).as("axe-core on the class path").isNotNull();
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
