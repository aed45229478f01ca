// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.problem;

import dev.weir.broker.foundation.problem.CodeCatalogue.Remedy;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.HealthCode.Trait;

import java.util.ArrayList;
import java.util.List;

/// Generates `docs/reference/codes.md` from the [CodeCatalogue].
final class CodesDocGenerator {

    private static final String INTRODUCTION =
            """
            # Health and explain codes

            <!-- Generated from HealthCode.java by HealthCodeTest. Do not edit. -->

            This page lists every code that `weir cluster health` and `weir explain` report, with its meaning and its remedy.
            Scripts can rely on a code, but not on the text of a message, and later versions may add codes. The message gives the
            remedy for the specific case, often as a command. Codes that have the same remedy are listed together.

            | Reported as | Where | Effect |
            |---|---|---|
            | broken | A [health finding](../guides/health.md#findings): `weir cluster health`, `weir explain cluster` and the metric `weir_cluster_findings` | The cluster is `unhealthy` and not ready. |
            | degraded | A health finding | The cluster is `degraded`. It stays ready for a rolling restart, unless the table says "not ready". |
            | notice | A [notice](../guides/health.md#notices) of `weir cluster health` and `weir explain cluster` | None |
            | explain | [`weir explain`](../guides/operations.md#troubleshooting) for a partition, a record or a group | None |

            `nodes`, `records`, `offset` and `duration_ms` are fields of the `Finding` message that `ExplainService` returns for a
            partition, a record or a group. There, each code has the prefix `FINDING_CODE_`.
            """;

    private static final String SECTION =
            """

            ## %s

            | Code | Reported as | Meaning | Remedy |
            |---|---|---|---|
            """;

    private CodesDocGenerator() {}

    static String page(List<Remedy> remedies) {
        var page = new StringBuilder(INTRODUCTION);
        var section = "";
        for (var remedy : remedies) {
            if (!remedy.section().equals(section)) {
                section = remedy.section();
                page.append(SECTION.formatted(section));
            }
            var text = remedy.text();
            for (var entry : remedy.entries()) {
                var code = entry.code();
                page.append(
                        "| `%s` | %s | %s | %s |\n"
                                .formatted(code, reportedAs(code), entry.meaning(), text));
                text = "As for `%s`.".formatted(remedy.entries().getFirst().code());
            }
        }
        return page.toString().replace("](docs/reference/", "](").replace("](docs/", "](../");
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
