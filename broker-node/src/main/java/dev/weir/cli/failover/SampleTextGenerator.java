// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.failover;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Random;

/// Generates the deterministic sample text that `weir quickstart` produces if no file is given.
final class SampleTextGenerator {

    private static final String[] WORDS = {
        "water",
        "runs",
        "over",
        "the",
        "weir",
        "and",
        "below",
        "it",
        "is",
        "counted",
        "drop",
        "by",
        "drop",
        "r\u00edo",
        "\u6c34",
        "\ud83d\udca7"
    };
    private static final int MAX_WORDS = 20;

    private SampleTextGenerator() {}

    /// Returns `lines` lines of UTF-8 text, each with its line number and fewer than 20 words.
    static byte[] text(int lines) {
        var random = new Random(9400);
        var text = new StringBuilder(lines * 64);
        for (var i = 1; i <= lines; i++) {
            text.append(i);
            for (var words = random.nextInt(MAX_WORDS); words > 0; words--) {
                text.append(' ').append(WORDS[random.nextInt(WORDS.length)]);
            }
            text.append('\n');
        }
        return text.toString().getBytes(UTF_8);
    }
}
