// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.Await;

import org.awaitility.core.ConditionTimeoutException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Checks the text of the console's pages and dialogs, and that a test has opened all of them.
///
/// A hand-written list of dialogs would become outdated unnoticed. This class therefore finds the
/// pages and dialogs in the console's source files, and compares them with the components that the
/// browser has rendered. It collects failures, so that one run reports all of them. Not
/// thread-safe.
final class ConsoleTour {

    /// A JavaScript expression for all rendered Preact nodes. Preact keeps children in `__k`.
    static final String RENDERED_NODES =
            "(function all(n) { return n ? [n, ...(n.__k ?? []).flatMap(all)] : []; })"
                    + "(document.body.__k)";

    private static final Path SOURCES = Path.of("../broker-node/src/main/resources/console");
    private static final Pattern PAGE = Pattern.compile("component: (?:lazy\\(.*, \")?(\\w+)");
    private static final Pattern DIALOG = Pattern.compile("<(dialog|\\$\\{\\w*Dialog})");
    private static final Pattern DECLARATION =
            Pattern.compile("(?m)^(?:export )?(?:async )?(?:function|const|class) (?=\\w)");

    private static final Duration TIMEOUT_AFTER_FAILURE = Duration.ofSeconds(15);

    private final ConsolePage page;
    private final Set<String> offeredTabs = new TreeSet<>();
    private final Set<String> opened = new TreeSet<>();
    private final List<String> failures = new ArrayList<>();

    ConsoleTour(ConsolePage page) {
        this.page = page;
    }

    /// Goes to `address`, the part of the URL after `#`, and checks the page as [#expect] does.
    void open(String address, String... patterns) {
        page.browser()
                .runAsync(
                        """
                        const [address, done] = arguments;
                        location.hash = address;
                        dispatchEvent(new Event("hashchange"));
                        setTimeout(done, 0, "");
                        """,
                        address);
        expect("main", patterns);
    }

    /// Opens a dialog with the button whose text begins with `button`, checks it, and closes it.
    void dialog(String button, String... patterns) {
        dialog(button, () -> {}, patterns);
    }

    /// Like [#dialog(String, String...)], but runs `input` before the check.
    void dialog(String button, Runnable input, String... patterns) {
        if (expect("main", Pattern.quote(button))) {
            page.click(button);
            if (expect("dialog[open]", "\\S")) {
                input.run();
                checkAndClose(patterns);
            }
        }
    }

    /// Like [#dialog(String, String...)], for a button in the sidebar.
    void sidebarDialog(String selector, String... patterns) {
        page.browser().run("document.querySelector(arguments[0]).click()", selector);
        checkAndClose(patterns);
    }

    private void checkAndClose(String... patterns) {
        expect("dialog[open]", patterns);
        page.browser().run("document.querySelector('dialog[open]')?.close()");
        awaitCluster("the dialog is removed")
                .until(() -> page.isTrue("!document.querySelector('dialog')"));
    }

    /// Waits until an element's text, with single spaces, contains all regular expressions. Records
    /// a failure and returns false otherwise.
    boolean expect(String selector, String... patterns) {
        try {
            awaitCluster(selector)
                    .atMost(failures.isEmpty() ? Await.TIMEOUT : TIMEOUT_AFTER_FAILURE)
                    .pollInterval(Duration.ofMillis(100))
                    .untilAsserted(() -> assertMatches(text(selector), patterns));
            return true;
        } catch (ConditionTimeoutException e) {
            failures.add(List.of(patterns) + " in: " + text(selector));
            // A later exception would hide the collected failures.
            System.err.println("Missing " + failures.getLast());
            return false;
        } finally {
            recordOpenViews();
        }
    }

    private static void assertMatches(String text, String... patterns) {
        assertThat(text).doesNotContain("NaN", "undefined", "Infinity", "[object");
        for (var pattern : patterns) {
            assertThat(text).containsPattern(pattern);
        }
    }

    private String text(String selector) {
        return page.text(selector).replaceAll("\\s+", " ");
    }

    private void recordOpenViews() {
        var tabs = "[...document.querySelectorAll('.tabs %s')].map(a => 'tab ' + a.textContent)";
        var components = RENDERED_NODES + ".map(n => n.type?.name)";
        offeredTabs.addAll(strings(tabs.formatted("a")));
        opened.addAll(strings(components + ".concat(" + tabs.formatted("[aria-current]") + ")"));
    }

    private List<String> strings(String array) {
        return page.browser().run("return " + array + ".join('\\n')").lines().toList();
    }

    /// Runs `visits`, and records a failure unless they open every page, tab and dialog.
    void coverAllViews(String situation, Runnable visits) throws IOException {
        opened.clear();
        visits.run();
        var missed = declaredViews();
        missed.addAll(offeredTabs);
        missed.removeAll(opened);
        if (!missed.isEmpty()) {
            failures.add("not opened " + situation + ": " + missed);
        }
    }

    /// Returns the names of the pages' components, and of all components that render a dialog.
    private static Set<String> declaredViews() throws IOException {
        var names = new ArrayList<String>();
        PAGE.matcher(Files.readString(SOURCES.resolve("console.js")))
                .results()
                .forEach(found -> names.add(found.group(1)));
        try (var files = Files.newDirectoryStream(SOURCES, "*.js")) {
            for (var file : files) {
                DECLARATION
                        .splitAsStream(Files.readString(file))
                        .filter(DIALOG.asPredicate())
                        .forEach(declaration -> names.add(declaration.split("\\W", 2)[0]));
            }
        }
        assertThat(names).contains("Overview", "Topics", "Balance").doesNotHaveDuplicates();
        return new TreeSet<>(names);
    }

    void assertNoFailures() {
        assertThat(failures).isEmpty();
    }
}
