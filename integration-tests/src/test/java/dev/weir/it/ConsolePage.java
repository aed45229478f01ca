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
import java.util.concurrent.Callable;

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
        awaitPage(
                "the page shows: " + text,
                () -> isTrue("document.body.innerText.includes(arguments[0])", text));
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
        awaitPage(
                "a button or link starts with " + text,
                () -> Boolean.parseBoolean(browser.run(script, text)));
    }

    /// Clicks `count` times with the mouse on the first button whose text begins with `text`, even
    /// if it is disabled. The pointer does not follow the button.
    void clickWithMouse(String text, int count) {
        var script =
                """
                const scope = document.querySelector("dialog[open]") ?? document.querySelector("main");
                const found = [...scope.querySelectorAll("button")]
                  .find(each => each.textContent.trim().startsWith(arguments[0]));
                found.scrollIntoView({ block: "center" });
                const { x, y, width, height } = found.getBoundingClientRect();
                return `${Math.round(x + width / 2)} ${Math.round(y + height / 2)}`;
                """;
        var point = browser.run(script, text).split(" ", 2);
        browser.click(Integer.parseInt(point[0]), Integer.parseInt(point[1]), count);
    }

    /// Waits until the open dialog offers exactly this action.
    void awaitAction(String label) {
        awaitPage(
                "the dialog offers " + label,
                () -> text("dialog[open] .buttons :not([type]):enabled").equals(label));
    }

    /// Waits until the text of an element, with single spaces, contains `text`.
    void awaitText(String selector, String text) {
        awaitPage(
                selector + " shows: " + text,
                () -> text(selector).replaceAll("\\s+", " ").contains(text));
    }

    private void awaitPage(String description, Callable<Boolean> condition) {
        try {
            awaitCluster(description).until(condition);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(description + "\n" + text("body") + browser.log(), e);
        }
    }

    String value(String selector) {
        return browser.run("return document.querySelector(arguments[0]).value", selector);
    }

    /// Presses keys in a field, at the end of its text.
    void type(String selector, String keys) {
        browser.run(
                """
                const field = document.querySelector(arguments[0]);
                field.focus();
                field.setSelectionRange(field.value.length, field.value.length);
                """,
                selector);
        browser.type(keys);
    }

    /// Sets the value of an input or a select, as soon as there is one.
    void enter(String selector, String value) {
        awaitCluster("an element matches " + selector)
                .until(() -> isTrue("document.querySelector(arguments[0])", selector));
        browser.run(
                """
                const field = document.querySelector(arguments[0]);
                field.value = arguments[1];
                for (const type of ["input", "change"]) field.dispatchEvent(new Event(type, { bubbles: true }));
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

    /// Delays the page's requests whose path and body match `regex` until [#releaseRequests], as a
    /// slow network would.
    void holdRequests(String regex) {
        browser.run(
                """
                const original = fetch, held = new RegExp(arguments[0]);
                const released = new Promise(resolve => { window.releaseRequests = resolve; });
                window.fetch = async (path, options) => {
                  if (held.test(`${path} ${options?.body}`)) {
                    window.heldRequests = (window.heldRequests ?? 0) + 1;
                    const aborted = new Promise(resolve => options.signal?.addEventListener("abort", resolve));
                    await Promise.race([released, aborted]);
                  }
                  return original(path, options);
                };
                """,
                regex);
    }

    void releaseRequests() {
        browser.run("releaseRequests()");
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
