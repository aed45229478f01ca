// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Formats descriptions from the code for the generated pages in `docs/reference`.
public final class ReferenceText {

    private static final int MAX_COLUMNS = 120;
    private static final Pattern SENTENCE_END = Pattern.compile("(?<=\\.) (?=[A-Z`0-9-])");

    private ReferenceText() {}

    public static String firstSentence(String text) {
        return summary(text, _ -> false);
    }

    /// Returns the first sentence of `text`, followed by the later sentences that are essential.
    public static String summary(String text, Predicate<String> isEssential) {
        var sentences = SENTENCE_END.splitAsStream(text).toList();
        var summary = new StringBuilder(sentences.getFirst());
        for (var sentence : sentences.subList(1, sentences.size())) {
            if (isEssential.test(sentence)) {
                summary.append(' ').append(sentence);
            }
        }
        return summary.toString();
    }

    /// Returns `text` as an item of a Markdown list, wrapped and with a final line break.
    public static String listItem(String text) {
        var item = new StringBuilder("-");
        int lineStart = 0;
        for (var word : text.split(" ", -1)) {
            if (item.length() > 1 && item.length() - lineStart + 1 + word.length() > MAX_COLUMNS) {
                item.append('\n');
                lineStart = item.length();
                item.append(' ');
            }
            item.append(' ').append(word);
        }
        return item.append('\n').toString();
    }
}
