// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem;

import dev.weir.broker.foundation.problem.CodeCatalogue.Entry;
import dev.weir.broker.foundation.problem.CodeCatalogue.Remedy;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.HealthCode.Trait;
import dev.weir.testkit.ReferenceText;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Generates `docs/reference/codes.md` from the [CodeCatalogue]. The page links to a remedy instead
/// of repeating it, because each finding prints its own.
final class CodesDocGenerator {

    private static final String INTRODUCTION =
            """
            # Health and explain codes

            <!-- Generated from HealthCode.java. Do not edit. -->

            `weir cluster health` and `weir explain` report these codes, and `weir explain` prints the remedy. Scripts can rely on a
            code, but not on the text of a message. Later versions may add codes.

            Codes that are marked "broken", "degraded" or "notice" describe the [cluster's health](../guides/monitoring.md#health).
            Those marked "broken" or "not ready" hold up a rolling restart. A code that is unmarked, or marked "explain", describes
            a partition, a record or a group. In the gRPC API, it has the prefix `FINDING_CODE_`, and `nodes`, `records`, `offset`
            and `duration_ms` are fields of its `Finding` message.
            """;

    private static final Pattern LINK_TARGET = Pattern.compile("](\\([^)]+\\))");
    private static final Pattern FIELD = Pattern.compile("`(nodes|records|offset|duration_ms)`");

    private CodesDocGenerator() {}

    static String page(List<Remedy> remedies) {
        var page = new StringBuilder(INTRODUCTION);
        var section = "";
        for (var remedy : remedies) {
            if (!remedy.section().equals(section)) {
                section = remedy.section();
                page.append("\n## ").append(section).append("\n\n");
            }
            for (var entry : remedy.entries()) {
                page.append(item(entry, remedy));
            }
        }
        return page.toString();
    }

    private static String item(Entry entry, Remedy remedy) {
        var name = "`" + entry.code() + "`";
        var target = LINK_TARGET.matcher(remedy.text());
        var forms = reportedAs(entry.code()).replace(" (not ready)", ", not ready");
        var text =
                "%s%s: %s"
                        .formatted(
                                target.find() ? "[" + name + "]" + target.group(1) : name,
                                forms.equals("explain") ? "" : " (" + forms + ")",
                                ReferenceText.summary(entry.meaning(), FIELD.asPredicate()));
        return ReferenceText.listItem(
                text.replace("](docs/reference/", "](").replace("](docs/", "](../"));
    }

    /// Returns where a code appears and with which severity, as in `degraded (not ready), explain`.
    static String reportedAs(HealthCode code) {
        var forms = new ArrayList<String>();
        if (code.has(Trait.DEGRADED)) {
            forms.add(code.has(Trait.BLOCKS_RESTART) ? "degraded (not ready)" : "degraded");
        }
        if (code.has(Trait.BROKEN)) {
            forms.add("broken");
        }
        if (code.has(Trait.NOTICE)) {
            forms.add("notice");
        }
        if (code.has(Trait.EXPLAIN)) {
            forms.add("explain");
        }
        return String.join(", ", forms);
    }
}
